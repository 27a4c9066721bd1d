/** Sends the outbox. Entries are stored in the tab until they are confirmed, and repeated under their numbers after a reload. */

import type { Client } from '../../client/client.ts';
import type { FileSource } from '../../client/ports.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import type { Destination } from '../model/outbox.ts';
import {
  applyReceipt,
  applySessionLoss,
  decodeOutbox,
  encodeOutbox,
  entriesToSend,
  maxOutbox,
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

export class Sender {
  readonly #options: SenderOptions;
  /** Keys of entries passed to the client and not answered. */
  readonly #pending = new Set<string>();
  readonly #sources = new Map<string, FileSource>();
  /** Of the files that are pending. */
  readonly #uploads = new Map<string, AbortController>();
  /** The newest file to each address. */
  readonly #files = new Map<string, Promise<void>>();
  #user = '';
  #isStopped = false;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  /** Loads the entries left by the previous page. Numbered ones are repeated at once; the others wait for `release`. */
  restore(user: string): void {
    const { client, store, ports } = this.#options;
    this.#user = user;
    const stored = decodeOutbox(ports.tab.get(this.#storageKey), client.session.id);
    store.update((state) => ({ ...state, outbox: stored }));
    for (const entry of entriesToSend(stored)) if (entry.number !== null) void this.#send(entry);
  }

  /** The user is logged in: sends the waiting entries. Entries of another user are not sent. */
  release(user: string): void {
    if (user !== this.#user) this.restore(user);
    for (const entry of entriesToSend(this.#outbox)) {
      if (entry.number === null && !this.#pending.has(entry.key)) void this.#send(entry);
    }
  }

  sessionLost(): void {
    this.#change(applySessionLoss);
  }

  /** `followsFiles`: waits until the files to this address are there. False: the outbox is full. */
  sendText(destination: Destination, typed: string, replyTo: number | null, followsFiles = false): boolean {
    const after = followsFiles ? this.#files.get(destination.to) : undefined;
    const text = typed.replace(/^\/me\s+(?=\S)/, '');
    const manner = text === typed ? {} : ({ manner: 'action' } as const);
    return this.#add(destination, { kind: 'text', text, replyTo, ...manner }, { after }) !== null;
  }

  /** Files arrive in the order in which they are sent. */
  sendFile(destination: Destination, source: FileSource): boolean {
    const { name, bytes } = source;
    const after = this.#files.get(destination.to);
    const sent = this.#add(destination, { kind: 'file', name, bytes, done: 0 }, { source, after });
    if (sent !== null) this.#files.set(destination.to, sent);
    return sent !== null;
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

  /** Another `Sender` takes over the outbox; outcomes are ignored from now on. */
  stop(): void {
    this.#isStopped = true;
  }

  get isEmpty(): boolean {
    return this.#pending.size === 0;
  }

  /** Removes the entries from the tab's storage. */
  clearStorage(): void {
    this.#options.ports.tab.set(this.#storageKey, null);
  }

  /** Resolves when the entry has been answered. Null: the outbox is full. */
  #add(
    destination: Destination,
    body: OutboxBody,
    { source, after }: { readonly source?: FileSource; readonly after: Promise<void> | undefined },
  ): Promise<void> | null {
    if (this.#isStopped || this.#outbox.length >= maxOutbox) return null;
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
    if (after === undefined) return this.#send(entry);
    this.#pending.add(key);
    return after.then(() => this.#send(entry));
  }

  async #send(entry: OutboxEntry): Promise<void> {
    if (this.#isStopped) return;
    const { key, to, body } = entry;
    if (body.kind === 'file') return await this.#sendFile(entry);
    this.#pending.add(key);
    const manner = body.manner === undefined ? {} : { manner: body.manner };
    const replyTo = body.replyTo === null ? {} : { replyTo: body.replyTo };
    const trace = {
      ...(entry.number === null ? {} : { number: entry.number }),
      numbered: (number: number) =>
        this.#change((outbox) => updateEntry(outbox, key, { number, state: { kind: 'sent' } })),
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
    const progress = (done: number): void =>
      this.#change((outbox) => updateEntry(outbox, key, { body: { ...body, done } }));
    const reply = await this.#options.client
      .sendFile(to, source, progress, { ...threadOf(entry), signal: upload.signal })
      .catch(
        (): Reply => ({ kind: 'rejection', code: 'UNKNOWN_FILE', text: 'The file cannot be read any more.' }),
      );
    this.#uploads.delete(key);
    this.#answered(key, reply);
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
  #change(change: (outbox: AppState['outbox']) => AppState['outbox']): void {
    if (this.#isStopped) return;
    const { store, ports, client } = this.#options;
    store.update((state) => ({ ...state, outbox: change(state.outbox) }));
    const hasTexts = this.#outbox.some(({ body }) => body.kind === 'text');
    ports.tab.set(this.#storageKey, hasTexts ? encodeOutbox(client.session.id, this.#outbox) : null);
  }
}

function threadOf({ thread }: Destination): { readonly thread?: number } {
  return thread === undefined ? {} : { thread };
}
