/** A simulated user of the client library. Users have an account of their own; contenders compete for a few names. Records what it sees. */

import type { ErrorCode } from '../../src/base/errors.ts';
import { Client } from '../../src/client/client.ts';
import type { Session } from '../../src/client/types.ts';
import type { FileEntry, MessageEntry, Reply, SentValue } from '../../src/protocol/requests.ts';
import type { RequestedOperation } from '../checkers/refusals.ts';
import { type ClientPlace, clientOptionsOf } from './client-options.ts';
import { combineHashes, hashText } from './digest.ts';
import { Host } from './host.ts';
import type { Amendment } from './plan.ts';
import type { Records } from './records.ts';
import type { World } from './world.ts';

export interface ActorOptions extends Omit<ClientPlace, 'host'> {
  readonly world: World;
  readonly records: Records;
  /** Above the node numbers. */
  readonly number: number;
  readonly name: string;
  readonly giveUpMs: number;
  /** Repeats unanswered messages after a restart, with their request numbers, as the web page does. */
  readonly keepsOutbox: boolean;
  /** Handles some messages slowly, so that a crash can interrupt it. */
  readonly isSlow: boolean;
  readonly marksRead: boolean;
}

/** A sent message whose outcome is unknown to the client. */
interface PendingMessage {
  readonly n: number;
  readonly to: string;
  readonly text: string;
  readonly recordReply: (reply: Reply) => void;
  /** Request number in the session; null until the client has assigned it. */
  requestNumber: number | null;
}

const RETRY_MS = 500;
const GROUP_NAME = 'all';
/** Group of all users that have an account of their own. */
export const GROUP = `#${GROUP_NAME}`;

export class Actor {
  readonly name: string;
  /** Conversation → last read mark of the current client and session. */
  readonly readMarks = new Map<string, number>();
  readonly #options: ActorOptions;
  #host: Host;
  #client: Client;
  #sent = 0;
  #connectedMs = 0;
  #edits = 0;
  /** Acknowledged messages. */
  readonly #acknowledged: SentValue[] = [];
  /** Received messages with files, by the id of the file. */
  readonly #files = new Map<number, MessageEntry & { readonly file: FileEntry }>();
  /** In the order of sending. */
  readonly #outbox = new Set<PendingMessage>();
  /** Uploads in progress. */
  #uploads = 0;
  /** Number of earlier sessions. A new session receives again what the last one had not acknowledged. */
  #generation = 0;
  /** The session with which the client was restarted, until a node has confirmed that it is logged in. */
  #unconfirmedSession: string | null = null;
  /** Account that a contender is logged in to. */
  #heldName: string | null = null;
  /** Deletions without a known outcome. They may end the session later, even after a restart of this client. */
  #openDeletions = 0;
  #isClaiming = false;
  /** The account should exist and be logged in. */
  #shouldLogIn = false;
  #hasJoined = false;
  #isClosed = false;

  constructor(options: ActorOptions) {
    this.#options = options;
    this.name = options.name;
    this.#host = this.#newHost();
    this.#client = this.#newClient(null);
  }

  #newHost(): Host {
    const { world, number, name } = this.#options;
    return new Host(world, number, name, { wallSkewMs: 0, rate: 1 });
  }

  #newClient(resumed: { readonly session: Session; readonly after: number | undefined } | null): Client {
    const client: Client = new Client({
      ...clientOptionsOf({ ...this.#options, host: this.#host }),
      giveUpMs: this.#options.giveUpMs,
      ...resumed,
      onStatus: ({ kind }) => {
        if (kind === 'connected') this.#connectedMs = this.#options.world.nowMs;
        if (kind === 'session-lost') this.#sessionLost(client);
        if (kind === 'resumed') this.#unconfirmedSession = null;
        if (kind === 'connecting') this.#noticeReplacedSession();
      },
    });
    const { records } = this.#options;
    client.onMessage((message) => this.#handleMessage(message));
    client.onEvent((event) => {
      if (event.ev === 'amended') records.followers.amended(this.reader, event);
      if (event.ev !== 'amended' || 'reactions' in event) return;
      records.amended(this.reader, { ...event, text: 'text' in event ? event.text : null });
    });
    return client;
  }

  /** A message counts as read only when its handler ends: after a crash in the meantime it is delivered again. */
  #handleMessage(message: MessageEntry): void | Promise<void> {
    const { reader } = this;
    const { records, isSlow, marksRead } = this.#options;
    if (marksRead) {
      this.#client.markRead(message.conversation, message.sequence);
      this.readMarks.set(message.conversation, message.sequence);
    }
    const record = (): void => {
      records.read(reader, message);
      records.followers.message(reader, message);
      if (message.file !== undefined) this.#files.set(message.file.id, { ...message, file: message.file });
    };
    if (!isSlow || message.index % 3 !== 0) return record();
    return new Promise((resolve) => {
      this.#host.clock.after(1 + (message.index % 400), () => {
        record();
        resolve();
      });
    });
  }

  /** Reader name in the history, one per session. */
  get reader(): string {
    return this.#readerOf(this.#generation);
  }

  /** Readers of all its sessions, oldest first. */
  get readers(): readonly string[] {
    return Array.from({ length: this.#generation + 1 }, (_, generation) => this.#readerOf(generation));
  }

  #readerOf(generation: number): string {
    return generation === 0 ? this.name : `${this.name}, session ${generation + 1}`;
  }

  get pending(): number {
    return this.#client.pending + this.#uploads;
  }

  /** As far as the client knows. */
  get connection(): { readonly node: number; readonly sinceMs: number } | null {
    const { node } = this.#client;
    return node === null ? null : { node, sinceMs: this.#connectedMs };
  }

  get isLoggedIn(): boolean {
    return this.#client.user !== null;
  }

  /** True once the join was acknowledged: from then on it must receive every message of the group. */
  get isInGroup(): boolean {
    return this.#hasJoined;
  }

  /** Registers, logs in and joins the group; retries until all of it has succeeded. */
  async join(): Promise<void> {
    this.#shouldLogIn = true;
    const client = this.#client;
    if (client.user === null) {
      await this.#request('register', client.register(this.name, 'secret'));
      if (client !== this.#client || this.#isClosed) return;
      const outcome = await this.#request('login', client.login(this.name, 'secret'));
      if (outcome.kind !== 'receipt') {
        this.#retryLater(() => void this.join());
        return;
      }
    }
    if (!this.#hasJoined && client === this.#client) await this.#joinGroup(client);
  }

  /** The first user creates the group. */
  async #joinGroup(client: Client): Promise<void> {
    const made = await this.#request('join', client.createGroup(GROUP_NAME));
    const isTaken = isRefused(made, 'GROUP_TAKEN');
    const outcome = isTaken ? await this.#request('join', client.joinGroup(GROUP_NAME)) : made;
    if (client !== this.#client || this.#isClosed) return;
    this.#options.records.recordJoin(this.name, outcome);
    this.#hasJoined ||= outcome.kind === 'receipt' || isRefused(outcome, 'ALREADY_MEMBER');
    if (!this.#hasJoined) this.#retryLater(() => void this.join());
  }

  /** The next session is a new reader: it receives again what the old one had not acknowledged. */
  #sessionLost(client: Client): void {
    if (client !== this.#client) return;
    this.#heldName = null;
    this.readMarks.clear();
    this.#generation++;
    this.#options.records.answers.recordLostSession(this.name, this.#openDeletions > 0);
    if (this.#shouldLogIn) void this.join();
  }

  /** A restarted client whose session has ended begins another one without reporting a loss. */
  #noticeReplacedSession(): void {
    if (this.#unconfirmedSession === null || this.#unconfirmedSession === this.#client.session.id) return;
    this.#unconfirmedSession = null;
    this.#generation++;
  }

  #recordRequest(op: RequestedOperation): (reply: Reply) => void {
    return this.#options.records.answers.recordRequest(this.name, op, () => this.#client.session);
  }

  async #request<Told extends Reply>(op: RequestedOperation, asked: Promise<Told>): Promise<Told> {
    const recordReply = this.#recordRequest(op);
    const reply = await asked;
    recordReply(reply);
    return reply;
  }

  #retryLater(action: () => void): void {
    this.#host.clock.after(RETRY_MS, action);
  }

  send(to: string): void {
    if (!this.isLoggedIn || this.#isClosed) return;
    const { records } = this.#options;
    const n = ++this.#sent;
    const text = `${this.name} ${n}`;
    records.invoke(this.name, n, to, text);
    const pending = { n, to, text, recordReply: this.#recordRequest('send'), requestNumber: null };
    this.#outbox.add(pending);
    this.#transmit(pending);
  }

  #transmit(pending: PendingMessage): void {
    const { n, to, text, recordReply, requestNumber } = pending;
    const numbered = (given: number): void => {
      pending.requestNumber = given;
    };
    const trace = requestNumber === null ? { numbered } : { numbered, number: requestNumber };
    void this.#client.request({ op: 'send', to, text }, trace).then((reply) => {
      this.#outbox.delete(pending);
      recordReply(reply);
      const { records } = this.#options;
      if (reply.kind !== 'receipt') records.answer(this.name, n, to, reply);
      else if (reply.value.op === 'send') {
        records.answer(this.name, n, to, { kind: 'receipt', value: reply.value });
        this.#acknowledged.push(reply.value);
      }
    });
  }

  /** The name contains the sender and the number of the message; the content derives from the name. */
  sendFile(to: string): void {
    if (!this.isLoggedIn || this.#isClosed) return;
    const { records } = this.#options;
    const n = ++this.#sent;
    const name = `${this.name}-${n}.bin`;
    records.invoke(this.name, n, to, name);
    const content = contentOf(name);
    const read = async (from: number, end: number): Promise<Uint8Array> => content.subarray(from, end);
    const client = this.#client;
    this.#uploads++;
    const source = { name, type: 'text/plain', bytes: content.length, read };
    void this.#request('file', client.sendFile(to, source)).then((outcome) => {
      records.answer(this.name, n, to, outcome);
      if (client === this.#client) this.#uploads--;
    });
  }

  /** Fetches every received file. Returns the names of those that failed or differ from what was sent. */
  async findBadFiles(): Promise<readonly string[]> {
    const kept = [...this.#files.values()].filter((message) => !this.#options.records.isExpired(message));
    const missed = kept.map(async ({ file }) => {
      const pieces: Uint8Array[] = [];
      const outcome = await this.#client.fetchFile(file, async (piece) => void pieces.push(piece));
      if (outcome.kind === 'rejection') return `${file.name} (${outcome.code})`;
      return Buffer.concat(pieces).equals(contentOf(file.name)) ? null : `${file.name} (other content)`;
    });
    return (await Promise.all(missed)).filter((name) => name !== null);
  }

  /** Amends one of its own messages; `which` in [0, 1) selects it. */
  amend(how: Amendment, which: number): void {
    const message = this.#acknowledged[Math.floor(which * this.#acknowledged.length)];
    if (message === undefined || !this.isLoggedIn || this.#isClosed) return;
    const { conversation, sequence } = message;
    const text = `${this.name} edits ${++this.#edits}`;
    const change = how === 'edit' ? { text } : how === 'delete' ? 'deleted' : 'reaction';
    const done = this.#options.records.requestAmendment(this.name, conversation, sequence, change);
    void this.#request('amend', this.#requestAmendment(how, conversation, sequence, text)).then(done);
  }

  #requestAmendment(how: Amendment, conversation: string, sequence: number, text: string): Promise<Reply> {
    switch (how) {
      case 'edit':
        return this.#client.edit(conversation, sequence, text);
      case 'delete':
        return this.#client.deleteMessage(conversation, sequence);
      case 'react':
        return this.#client.react(conversation, sequence, `r${this.#edits % 5}`);
    }
  }

  /** Returns whether it was answered. */
  async history(other: string): Promise<boolean> {
    return this.#options.records.scan(this, other, () =>
      this.#request('history', this.#client.history(other, { limit: 60 })),
    );
  }

  async users(): Promise<void> {
    await this.#request('users', this.#client.users());
  }

  find(name: string): void {
    const done = this.#options.records.account(this.name, name, 'find');
    void this.#request('find', this.#client.search(name)).then((outcome) => {
      if (outcome.kind !== 'receipt') done('none');
      else done(outcome.value.users.some((user) => user.name === name) ? 'found' : 'absent');
    });
  }

  /** Takes the name, or gives up the one that it holds. Ignored while an earlier step is in progress. */
  async claim(name: string): Promise<void> {
    if (this.#isClaiming) return;
    this.#isClaiming = true;
    const client = this.#client;
    if (this.#heldName === null) await this.#takeName(client, name);
    else await this.#giveUpName(client, this.#heldName);
    if (client === this.#client) this.#isClaiming = false;
  }

  async #takeName(client: Client, name: string): Promise<void> {
    const done = this.#options.records.account(this.name, name, 'register');
    const registered = await this.#request('register', client.register(name, this.name));
    if (client !== this.#client) return;
    done(outcomeOf(registered));
    if (registered.kind === 'rejection' && registered.code !== 'NAME_TAKEN') return;
    const outcome = await this.#request('login', client.login(name, this.name));
    if (client === this.#client && outcome.kind === 'receipt') this.#heldName = name;
  }

  async #giveUpName(client: Client, name: string): Promise<void> {
    const done = this.#options.records.account(this.name, name, 'delete');
    this.#openDeletions++;
    const outcome = await this.#request('delete', client.deleteAccount(name));
    if (outcome.kind === 'receipt') this.#openDeletions--;
    if (client !== this.#client) return;
    // After an expired session the account may be deleted already, so this rejection says nothing.
    done(outcome.kind === 'receipt' ? 'done' : 'unknown');
    this.#heldName = null;
  }

  /** Kills the process and starts it again with its stored session, or without one if `anew`. */
  restart(anew: boolean): void {
    if (this.#isClosed) return;
    const { session, cursor } = this.#client;
    this.#host.kill();
    this.#host = this.#newHost();
    this.#isClaiming = false;
    this.#heldName = null;
    this.#uploads = 0;
    this.readMarks.clear();
    if (anew) {
      this.#generation++;
      this.#hasJoined = false;
    }
    this.#unconfirmedSession = null;
    this.#client = this.#newClient(anew ? null : { session, after: cursor });
    if (!anew) this.#unconfirmedSession = session.id;
    this.#repeatPending(anew);
    if (this.#shouldLogIn) this.#retryLater(() => void this.join());
  }

  /** Repeats requests under their old numbers, in ascending order. Those without a number are lost with the process. */
  #repeatPending(anew: boolean): void {
    const pending = [...this.#outbox];
    this.#outbox.clear();
    if (anew || !this.#options.keepsOutbox) return;
    for (const one of pending) {
      if (one.requestNumber === null) continue;
      this.#outbox.add(one);
      this.#transmit(one);
    }
  }

  close(): void {
    this.#isClosed = true;
    void this.#client.close();
    this.#host.kill();
  }
}

function contentOf(name: string): Uint8Array {
  const seed = hashText(name);
  return Uint8Array.from({ length: 1 + ((seed >>> 8) % 3_000) }, (_, at) => combineHashes(seed, at));
}

function isRefused(reply: Reply, code: ErrorCode): boolean {
  return reply.kind === 'rejection' && reply.code === code;
}

/** Rejections after which the request certainly had no effect. */
const codesWithoutEffect: ReadonlySet<string> = new Set(['UNAVAILABLE', 'BUSY', 'LOW_SPACE']);

function outcomeOf(reply: Reply): 'done' | 'refused' | 'none' | 'unknown' {
  switch (reply.kind) {
    case 'receipt':
      return 'done';
    case 'unknown':
      return 'unknown';
    case 'rejection':
      if (reply.code === 'NAME_TAKEN') return 'refused';
      return codesWithoutEffect.has(reply.code) ? 'none' : 'unknown';
  }
}
