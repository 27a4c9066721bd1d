/** Sends the outbox. Entries are stored in the tab until they are confirmed, and repeated under their numbers after a reload. */

import type { Client } from '../../client/client.ts';
import type { FileSource } from '../../client/ports.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import type { Renames } from '../model/conversations.ts';
import type { Destination } from '../model/outbox.ts';
import {
  applyReceipt,
  applyRenames,
  applySessionLoss,
  decodeOutbox,
  encodeOutbox,
  entriesToSend,
  maxOutbox,
  type Outbox,
  type OutboxBody,
  type OutboxEntry,
  removeEntry,
  updateEntry,
} from '../model/outbox.ts';
import type { SessionPorts } from './ports.ts';
import type { Store } from './store.ts';

export interface SenderOptions {
  readonly client: Client;
  readonly store: Store<AppState>;
  readonly ports: Pick<SessionPorts, 'tab' | 'clock' | 'secrets'>;
  /** A request ended with an unknown outcome. */
  readonly onUnknown: () => void;
}

/** What a lost session passes to the next one. The tab's storage is not enough: it has no files, and may be full. */
export interface Unsent {
  readonly user: string;
  readonly outbox: Outbox;
  readonly sources: ReadonlyMap<string, FileSource>;
}

export class Sender {
  readonly #options: SenderOptions;
  /** Keys of entries passed to the client and not answered. */
  readonly #pending = new Set<string>();
  readonly #sources = new Map<string, FileSource>();
  /** Of the files that are pending. */
  readonly #uploads = new Map<string, AbortController>();
  /** The newest file to each address. */
  readonly #files = new Map<string, Promise<void>>();
  #inherited: Unsent | null = null;
  #user = '';
  /** Until then new entries wait, so that they do not overtake restored ones. */
  #isReleased = false;
  #isStopped = false;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  /** Call it before the login. The entries are used only if the same user logs in. */
  inherit(unsent: Unsent | null): void {
    this.#inherited = unsent;
  }

  get unsent(): Unsent {
    const outbox = this.#outbox.filter(({ state }) => state.kind !== 'committed');
    return { user: this.#user, outbox, sources: this.#sources };
  }

  /** Loads the entries left by the previous session or page. Numbered ones are repeated at once; the others wait for `release`. */
  restore(user: string): void {
    const { client, store, ports } = this.#options;
    const inherited = this.#inherited?.user === user ? this.#inherited : null;
    this.#inherited = null;
    this.#user = user;
    for (const [key, source] of inherited?.sources ?? []) this.#sources.set(key, source);
    const outbox = inherited?.outbox ?? decodeOutbox(ports.tab.get(this.#storageKey), client.session.id);
    store.update((state) => ({ ...state, outbox }));
    for (const entry of entriesToSend(outbox)) if (entry.number !== null) void this.#send(entry);
  }

  /** The user is logged in: sends the waiting entries. Entries of another user are not sent. */
  release(user: string): void {
    if (user !== this.#user) this.restore(user);
    this.#isReleased = true;
    for (const entry of entriesToSend(this.#outbox)) {
      if (entry.number === null && !this.#pending.has(entry.key)) this.#queue(entry);
    }
  }

  sessionLost(): void {
    this.#change(applySessionLoss);
  }

  /** A request under the old name is rejected; its entry then shows in the renamed group. */
  followRenames(renames: Renames): void {
    if (this.#outbox.some(({ to }) => renames.has(to)))
      this.#change((outbox) => applyRenames(outbox, renames));
  }

  /** `followsFiles`: waits until the files to this address are there. False: the outbox is full. */
  sendText(destination: Destination, typed: string, replyTo: number | null, followsFiles = false): boolean {
    const text = typed.replace(/^\/me\s+(?=\S)/, '');
    const manner = text === typed ? {} : ({ manner: 'action' } as const);
    const caption = followsFiles ? { isCaption: true } : {};
    return this.#add(destination, { kind: 'text', text, replyTo, ...manner, ...caption });
  }

  /** Files arrive in the order in which they are sent. */
  sendFile(destination: Destination, source: FileSource): boolean {
    const { name, bytes } = source;
    return this.#add(destination, { kind: 'file', name, bytes, done: 0 }, source);
  }

  /** Sends a rejected or unknown entry again, as a new request. */
  resend(key: string): void {
    const entry = this.#outbox.find((candidate) => candidate.key === key);
    if (entry === undefined || this.#pending.has(key)) return;
    const fresh: OutboxEntry = { ...entry, number: null, claimed: null, state: { kind: 'waiting' } };
    this.#change((outbox) => updateEntry(outbox, key, fresh));
    void this.#send(fresh);
  }

  /** Also cancels an upload. Does nothing to a text whose request is pending. */
  discard(key: string): void {
    if (this.#pending.has(key) && !this.#sources.has(key)) return;
    this.#uploads.get(key)?.abort();
    this.#pending.delete(key);
    this.#sources.delete(key);
    this.#change((outbox) => removeEntry(outbox, key));
  }

  /** Sends nothing more, and ignores outcomes. The user can change the outbox until the next `Sender` takes it over. */
  stop(): void {
    this.#isStopped = true;
    this.#pending.clear();
  }

  get isEmpty(): boolean {
    return entriesToSend(this.#outbox).length === 0;
  }

  /** Removes the entries from the tab's storage. */
  clearStorage(): void {
    this.#options.ports.tab.set(this.#storageKey, null);
  }

  /** False: the outbox is full. */
  #add(destination: Destination, body: OutboxBody, source?: FileSource): boolean {
    if (this.#outbox.length >= maxOutbox) return false;
    const { ports } = this.#options;
    const key = ports.secrets.hex(8);
    const entry: OutboxEntry = {
      key,
      ...destination,
      body,
      madeMs: ports.clock.wallMs(),
      number: null,
      state: { kind: 'waiting' },
      claimed: null,
    };
    if (source !== undefined) this.#sources.set(key, source);
    this.#change((outbox) => [...outbox, entry]);
    this.#queue(entry);
    return true;
  }

  /** Files and captions wait for the earlier files to their address. */
  #queue(entry: OutboxEntry): void {
    if (!this.#isReleased || this.#isStopped) return;
    const { key, to, body } = entry;
    const after = body.kind === 'file' || body.isCaption === true ? this.#files.get(to) : undefined;
    this.#pending.add(key);
    const sent = after === undefined ? this.#send(entry) : after.then(() => this.#send(entry));
    if (body.kind === 'file') this.#files.set(to, sent);
  }

  async #send(entry: OutboxEntry): Promise<void> {
    if (this.#isStopped) return;
    const { key, body } = entry;
    const to = entry.number === null ? entry.to : (entry.sentTo ?? entry.to);
    if (body.kind === 'file') return await this.#sendFile(entry);
    this.#pending.add(key);
    const manner = body.manner === undefined ? {} : { manner: body.manner };
    const replyTo = body.replyTo === null ? {} : { replyTo: body.replyTo };
    const trace = {
      ...(entry.number === null ? {} : { number: entry.number }),
      numbered: (number: number) => this.#report(key, { number, sentTo: to, state: { kind: 'sent' } }),
    };
    const reply = await this.#options.client.request(
      { op: 'send', to, text: body.text, ...replyTo, ...manner, ...threadOf(entry) },
      trace,
    );
    this.#answered(key, reply);
  }

  async #sendFile(entry: OutboxEntry): Promise<void> {
    const { key, to, body } = entry;
    const source = this.#sources.get(key);
    if (source === undefined || body.kind !== 'file') return;
    const upload = new AbortController();
    this.#uploads.set(key, upload);
    this.#pending.add(key);
    this.#change((outbox) => updateEntry(outbox, key, { state: { kind: 'sent' } }));
    const progress = (done: number): void => this.#report(key, { body: { ...body, done } });
    const reply = await this.#options.client
      .sendFile(to, source, progress, { ...threadOf(entry), signal: upload.signal })
      .catch(
        (): Reply => ({ kind: 'rejection', code: 'UNKNOWN_FILE', text: 'The file cannot be read any more.' }),
      );
    this.#uploads.delete(key);
    this.#answered(key, reply);
  }

  #report(key: string, progress: Partial<OutboxEntry>): void {
    if (!this.#isStopped) this.#change((outbox) => updateEntry(outbox, key, progress));
  }

  #answered(key: string, reply: Reply): void {
    if (this.#isStopped) return;
    this.#pending.delete(key);
    switch (reply.kind) {
      case 'receipt':
        if (reply.value.op === 'send' || reply.value.op === 'send-file') this.#committed(key, reply.value);
        return;
      case 'rejection': {
        // Logged out meanwhile: wait for the next login.
        const state =
          reply.code === 'AUTH_REQUIRED'
            ? ({ kind: 'waiting' } as const)
            : ({ kind: 'refused', code: reply.code, text: reply.text } as const);
        this.#change((outbox) => updateEntry(outbox, key, { number: null, state }));
        return;
      }
      case 'unknown':
        this.#options.onUnknown();
        this.#change((outbox) => updateEntry(outbox, key, { number: null, state: { kind: 'unknown' } }));
    }
  }

  #committed(
    key: string,
    { conversation, sequence }: { readonly conversation: string; readonly sequence: number },
  ): void {
    this.#sources.delete(key);
    const known = this.#options.store.state.conversations.get(conversation);
    // The message is already shown, or will be when the gap before it is loaded.
    const isShown = known !== undefined && known.lastSequence >= sequence;
    this.#change((outbox) => applyReceipt(outbox, key, { conversation, sequence }, isShown));
  }

  get #outbox() {
    return this.#options.store.state.outbox;
  }

  get #storageKey(): string {
    return `outbox.${this.#user}`;
  }

  /** Stores the change in the same turn, before anything is sent. */
  #change(change: (outbox: Outbox) => Outbox): void {
    const { store, ports, client } = this.#options;
    store.update((state) => ({ ...state, outbox: change(state.outbox) }));
    const hasTexts = this.#outbox.some(({ body }) => body.kind === 'text');
    ports.tab.set(this.#storageKey, hasTexts ? encodeOutbox(client.session.id, this.#outbox) : null);
  }
}

function threadOf({ thread }: Destination): { readonly thread?: number } {
  return thread === undefined ? {} : { thread };
}
