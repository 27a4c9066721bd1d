/**
 * The client: one session with the cluster, requests with one of three outcomes, and messages that are delivered once. `Connector` chooses
 * the node and handles failover.
 */

import { isGroupAddress } from '../base/addresses.ts';
import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { NativeEvent, NativeFrame, Welcome } from '../protocol/native.ts';
import type { ClientRequest } from '../protocol/operations.ts';
import { isLogin } from '../protocol/request-kinds.ts';
import type { FileEntry, MessageEntry, Reply } from '../protocol/requests.ts';
import { Acknowledger } from './acknowledger.ts';
import { ClientRequests } from './client-requests.ts';
import { Connector } from './connector.ts';
import type { ConnectorHost } from './connector-host.ts';
import {
  type FetchOutcome,
  FileTransfers,
  type ProgressListener,
  type SendFileOptions,
  transfersUnavailable,
} from './file-transfers.ts';
import { Inbox, type MessageHandler } from './inbox.ts';
import { Listeners } from './listeners.ts';
import { MessageStream } from './message-stream.ts';
import type { FileSource, FileTaker, Secrets } from './ports.ts';
import { RequestQueue } from './request-queue.ts';
import { ServerPool } from './server-pool.ts';
import { encodeHello, newSession } from './session.ts';
import type { Status, StatusListener } from './status.ts';
import { timings } from './timings.ts';
import type { ClientEvent, ClientOptions, EventListener, Outcome, RequestTrace, Session } from './types.ts';
import { WakeTimer } from './wake-timer.ts';

const transientEvents: ReadonlySet<string> = new Set([
  'group',
  'changed',
  'delivered',
  'read',
  'presence',
  'typing',
]);

export class Client extends ClientRequests {
  readonly #clock: Clock;
  readonly #secrets: Secrets;
  readonly #name: string | undefined;
  readonly #connector: Connector;
  readonly #queue: RequestQueue;
  readonly #inbox: Inbox;
  readonly #stream: MessageStream;
  readonly #acknowledger: Acknowledger;
  readonly #files: FileTransfers | null;
  readonly #statusListeners = new Listeners<Status>();
  readonly #eventListeners = new Listeners<ClientEvent>();
  readonly #wakeTimer: WakeTimer;
  #session: Session;
  /** The session is older than this process: the first welcome tells which request numbers are used. */
  #isAdopted: boolean;
  #token: string | null;
  #isEnteringToken = false;
  #user: string | null = null;
  /** Logins answered, over all sessions. */
  #logins = 0;
  /** Each new connection must subscribe to presence again. */
  #watch: ClientRequest | null = null;
  #isReplacingSession = false;
  #isSendScheduled = false;
  readonly #caughtUpWaiters: (() => void)[] = [];
  #isClosed = false;

  constructor(options: ClientOptions) {
    super();
    const { clock, random, dialer } = options;
    this.#clock = clock;
    this.#wakeTimer = new WakeTimer(clock, (lateMs) => this.#work(lateMs));
    this.#secrets = options.secrets;
    this.#name = options.name;
    this.#session = options.session ?? newSession(options.secrets);
    this.#isAdopted = options.session !== undefined;
    this.#token = options.token ?? null;
    if (options.onStatus !== undefined) this.#statusListeners.add(options.onStatus);
    this.#queue = new RequestQueue({
      random,
      giveUpMs: options.giveUpMs ?? Number.POSITIVE_INFINITY,
      readGiveUpMs: options.readGiveUpMs ?? limits.operationMs,
    });
    this.#inbox = new Inbox({
      onHandled: () => this.#messageHandled(),
      onAmended: (entry) => this.#emitEvent({ ev: 'amended', ...entry }),
      onDrained: () => this.#connector.restartDelivery(),
      later: (action) => void clock.after(0, action),
    });
    this.#stream = new MessageStream(this.#inbox);
    this.#inbox.reset(options.after);
    this.#acknowledger = new Acknowledger({
      clock,
      handledIndex: () => this.#inbox.handled,
      isReady: () => this.#connector.isReady,
      slackMs: () => this.#connector.slackMs,
      random,
      send: (parts) => this.#connector.send(parts, 'end-of-turn'),
      wake: (atMs) => this.#wake(atMs),
    });
    const pool = new ServerPool(options.nodes, random);
    this.#connector = new Connector({ pool, dialer, clock, random }, this.#host());
    this.#files =
      options.files === undefined
        ? null
        : new FileTransfers({
            ...options.files,
            clock,
            random,
            addresses: () => pool.addressesForBulk(),
            session: () => this.#session,
            giveUpMs: options.giveUpMs ?? Number.POSITIVE_INFINITY,
            isClosed: () => this.#isClosed,
            send: (request) => this.sendUploaded(request),
          });
    this.#connector.start();
  }

  // ——— the interface, besides `ClientRequests`

  /** Sends any request. `trace`: for programs that repeat requests after their own restart. */
  request(request: ClientRequest, trace: RequestTrace = {}): Promise<Reply> {
    return new Promise((resolve) => {
      if (this.#isClosed) {
        resolve({ kind: 'rejection', code: 'UNAVAILABLE', text: 'The client is closed.' });
        return;
      }
      if (isLogin(request)) this.#inbox.deliveryBegins();
      // The node must learn the cursors before the session ends.
      if (request.op === 'logout' || request.op === 'delete') this.#acknowledger.flush();
      this.#queue.add(
        request,
        this.#clock.monotonicMs(),
        (reply) => {
          this.#updateSession(request, reply);
          resolve(reply);
        },
        trace,
      );
      this.#scheduleSend();
    });
  }

  /**
   * Uploads a file and sends it as a message, exactly once; resumes the upload on another node after a failure. `to` as in `send`. Rejects
   * only if the source does, or `options.signal` aborts the upload.
   */
  async sendFile(
    to: string,
    source: FileSource,
    onProgress?: ProgressListener,
    options?: SendFileOptions,
  ): Promise<Outcome<'send-file'>> {
    return this.#files === null ? transfersUnavailable : this.#files.send(to, source, onProgress, options);
  }

  /** Downloads the file of a message, in order, each piece verified. Rejects only if `take` does. */
  async fetchFile(file: FileEntry, take: FileTaker, onProgress?: ProgressListener): Promise<FetchOutcome> {
    return this.#files === null ? transfersUnavailable : this.#files.fetch(file, take, onProgress);
  }

  /** Replaces the handler; null removes it. Messages wait until there is one. */
  onMessage(handler: MessageHandler | null): void {
    this.#stream.detach();
    this.#inbox.setHandler(handler);
  }

  /** Messages for `for await`. Each counts as delivered when the loop requests the next one. The loop ends when the client is closed. */
  messages(): AsyncIterable<MessageEntry> {
    this.#stream.attach();
    return this.#stream;
  }

  /** Returns the function that removes the listener. */
  onEvent(listener: EventListener): () => void {
    return this.#eventListeners.add(listener);
  }

  /** Marks the conversation as read up to this sequence. Sent with a short delay, batched. */
  markRead(conversation: string, sequence: number): void {
    if (!this.#isClosed) this.#acknowledger.markRead(conversation, sequence);
  }

  /** Returns the function that removes the listener. */
  onStatus(listener: StatusListener): () => void {
    return this.#statusListeners.add(listener);
  }

  /** Resolves when all messages that were pending at login or resumption are handled, or the session or client ends. */
  caughtUp(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isClosed || this.#inbox.caughtUp) resolve();
      else this.#caughtUpWaiters.push(resolve);
    });
  }

  /** Name of the logged-in user. */
  get user(): string | null {
    return this.#user;
  }

  /** Number of the connected node. */
  get node(): number | null {
    return this.#connector.node;
  }

  get session(): Session {
    return this.#session;
  }

  /** Log index up to which the handler has received everything: pass it as `after` to resume the session later. Undefined before the first event. */
  get cursor(): number | undefined {
    return this.#inbox.cursor;
  }

  /** Number of unanswered requests. */
  get pending(): number {
    return this.#queue.size;
  }

  /** Ends unanswered requests as unknown, or as `UNAVAILABLE` if they certainly had no effect. Idempotent. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#acknowledger.flush();
    this.#isClosed = true;
    this.#stream.end();
    this.#wakeTimer.cancel();
    this.#connector.close();
    this.#queue.closeAll();
    this.#resolveCaughtUp();
    this.#statusListeners.emit({ kind: 'closed' });
  }

  // ——— requests

  /** Updates the session before the program learns the outcome. */
  #updateSession(request: ClientRequest, reply: Reply): void {
    if (reply.kind !== 'receipt') return;
    if (reply.value.op === 'login') {
      this.#user = reply.value.user;
      this.#logins += 1;
    }
    if (reply.value.op === 'watch') this.#watch = reply.value.on ? request : null;
    if ((request.op !== 'logout' && request.op !== 'delete') || this.#isReplacingSession) return;
    this.#token = null;
    this.#replaceSession();
  }

  /** Logs in with the access token before any other request is sent. */
  #enterToken(token: string): void {
    if (this.#isEnteringToken) return;
    this.#isEnteringToken = true;
    const request = { op: 'enter-token', token } as const;
    this.#inbox.deliveryBegins();
    this.#queue.addFirst(request, this.#clock.monotonicMs(), (reply) => {
      this.#isEnteringToken = false;
      this.#updateSession(request, reply);
      if (reply.kind !== 'rejection') return;
      this.#token = null;
      this.#statusListeners.emit({ kind: 'token-refused', text: reply.text });
    });
  }

  #scheduleSend(): void {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    queueMicrotask(() => {
      this.#isSendScheduled = false;
      this.#sendQueued();
    });
  }

  #sendQueued(): void {
    if (this.#isClosed) return;
    const now = this.#clock.monotonicMs();
    if (this.#connector.isReady) {
      const parts = this.#queue.take(now);
      if (parts.length > 0) this.#connector.send(parts, 'now');
    }
    if (this.#queue.size > 0) this.#wake(now + timings.busyCheckMs);
  }

  // ——— the session

  /** Replaces the session by a new one, which is not logged in. */
  #replaceSession(): void {
    this.#acknowledger.flush();
    this.#session = newSession(this.#secrets);
    this.#isAdopted = false;
    this.#user = null;
    this.#watch = null;
    this.#inbox.reset(undefined);
    this.#acknowledger.reset();
    this.#isReplacingSession = true;
    this.#queue.loseSession();
    this.#isReplacingSession = false;
    this.#resolveCaughtUp();
    this.#connector.reconnect();
  }

  #sessionLost(reason: 'expired' | 'ended'): void {
    const wasLoggedIn = this.#user !== null;
    this.#replaceSession();
    if (wasLoggedIn) this.#statusListeners.emit({ kind: 'session-lost', reason });
  }

  #welcomed(welcome: Welcome): void {
    if (this.#isAdopted) {
      this.#isAdopted = false;
      // An unknown session may still be opened by a delayed request 1 of the earlier process, which ours would collide with.
      const isOpen = welcome.user !== null || welcome.highest > 0;
      if (isOpen) this.#queue.skipNumbers(welcome.highest, this.#clock.wallMs());
      else if (!this.#queue.hasNumbered) {
        this.#session = newSession(this.#secrets);
        this.#connector.reconnect();
        return;
      }
    }
    if (welcome.user === null && this.#user !== null && !this.#queue.isEnding) {
      this.#sessionLost('expired');
      return;
    }
    if (welcome.user !== null) {
      this.#user = welcome.user;
      this.#inbox.deliveryBegins();
      if (this.#watch !== null) void this.request(this.#watch);
      this.#statusListeners.emit({ kind: 'resumed', node: welcome.node, user: welcome.user });
      this.#acknowledger.resumed();
    } else if (this.#token !== null) {
      this.#enterToken(this.#token);
    }
    this.#sendQueued();
  }

  #received(frame: NativeFrame): void {
    if (!('ev' in frame)) {
      const effect = this.#queue.reply(frame, this.#clock.monotonicMs());
      if (effect === 'expired') this.#sessionLost('expired');
      else if (effect === 'unserved') this.#connector.tryAnotherNode();
      this.#scheduleSend();
    } else if (frame.ev === 'message') {
      if (!isGroupAddress(frame.to)) this.#acknowledger.expectPromptly(frame.index);
      this.#inbox.receiveMessage(frame);
    } else if (frame.ev === 'amended') {
      const { ev: _ev, ...entry } = frame;
      this.#inbox.receiveAmendment(entry);
    } else if (frame.ev === 'caught-up') {
      this.#inbox.caughtUpTo(frame.index);
    } else if (isTransientEvent(frame)) {
      this.#emitEvent(frame);
    }
  }

  #emitEvent(event: ClientEvent): void {
    const departs = event.ev === 'group' && (event.kind === 'left' || event.kind === 'removed');
    // After rejoining, the sequence continues behind the messages that were missed.
    if (departs && event.user === this.#user) this.#inbox.forget(event.conversation);
    this.#eventListeners.emit(event);
  }

  #host(): ConnectorHost {
    return {
      hello: () => encodeHello(this.#session, this.#inbox.received, this.#name),
      interrupted: () => (this.#user === null ? [] : this.#queue.interrupted()),
      loginCount: () => this.#logins,
      welcomed: (welcome) => this.#welcomed(welcome),
      disconnected: () => this.#queue.disconnected(this.#clock.monotonicMs()),
      received: (frame) => this.#received(frame),
      sessionEnded: () => this.#sessionLost('ended'),
      status: (status) => this.#statusListeners.emit(status),
      waitingSinceMs: () => this.#queue.oldestSentMs(),
      hasRequests: () => this.#queue.size > 0,
      wake: (atMs) => this.#wake(atMs),
    };
  }

  // ——— delivery

  #messageHandled(): void {
    this.#acknowledger.messageHandled();
    if (this.#inbox.caughtUp) this.#resolveCaughtUp();
  }

  #resolveCaughtUp(): void {
    for (const resolve of this.#caughtUpWaiters.splice(0)) resolve();
  }

  // ——— time

  #wake(atMs: number): void {
    if (!this.#isClosed) this.#wakeTimer.set(atMs);
  }

  #work(lateMs: number): void {
    if (this.#isClosed) return;
    const now = this.#clock.monotonicMs();
    if ((this.#acknowledger.flushAtMs ?? Number.POSITIVE_INFINITY) <= now) this.#acknowledger.flush();
    this.#queue.expire(now);
    const next = this.#connector.work(lateMs > timings.lateMs);
    this.#sendQueued();
    if (next !== null) this.#wake(next);
    if (this.#acknowledger.flushAtMs !== null) this.#wake(this.#acknowledger.flushAtMs);
    const again = this.#queue.nextRetryMs();
    if (again !== null && this.#connector.isReady) this.#wake(again);
  }
}

/** Delivered at once, unordered with respect to messages. */
function isTransientEvent(
  frame: NativeEvent | Welcome,
): frame is Exclude<ClientEvent, { readonly ev: 'amended' }> {
  return transientEvents.has(frame.ev);
}
