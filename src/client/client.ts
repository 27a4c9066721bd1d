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
import { NetworkDelay } from './network-delay.ts';
import type { FileSource, FileTaker } from './ports.ts';
import { RequestQueue } from './request-queue.ts';
import { type ServerAddress, ServerPool } from './server-pool.ts';
import { encodeHello } from './session.ts';
import { SessionKeeper } from './session-keeper.ts';
import type { Status, StatusListener } from './status.ts';
import { timings, watchDelayMs } from './timings.ts';
import type { ClientEvent, ClientOptions, EventListener, Outcome, RequestTrace, Session } from './types.ts';
import { WakeTimer } from './wake-timer.ts';

const transientEvents: ReadonlySet<string> = new Set([
  'group',
  'changed',
  'delivered',
  'read',
  'presence',
  'typing',
  'missed',
  'skipped',
]);

export class Client extends ClientRequests {
  readonly #clock: Clock;
  readonly #name: string | undefined;
  readonly #connector: Connector;
  readonly #queue: RequestQueue;
  readonly #inbox: Inbox;
  readonly #stream: MessageStream;
  readonly #acknowledger: Acknowledger;
  readonly #keeper: SessionKeeper;
  readonly #files: FileTransfers | null;
  readonly #statusListeners = new Listeners<Status>();
  readonly #eventListeners = new Listeners<ClientEvent>();
  readonly #wakeTimer: WakeTimer;
  #isSendScheduled = false;
  readonly #caughtUpWaiters: (() => void)[] = [];
  #isClosed = false;

  constructor(options: ClientOptions) {
    super();
    const { clock, random, dialer } = options;
    this.#clock = clock;
    this.#wakeTimer = new WakeTimer(clock, (lateMs) => this.#work(lateMs));
    this.#name = options.name;
    if (options.onStatus !== undefined) this.#statusListeners.add(options.onStatus);
    const delay = new NetworkDelay();
    this.#queue = new RequestQueue({
      random,
      delay,
      giveUpMs: options.giveUpMs ?? Number.POSITIVE_INFINITY,
      readGiveUpMs: options.readGiveUpMs ?? limits.operationMs,
      keepsOrder: options.keepsOrder === true,
      extendsReads: options.readGiveUpMs === undefined,
    });
    this.#inbox = new Inbox({
      onHandled: () => this.#messageHandled(),
      onAmended: (entry) => this.#emitEvent({ ev: 'amended', ...entry }),
      onOverflow: () => this.#connector.active?.unsubscribe(),
      onDrained: () => this.#connector.restartDelivery(),
      later: (action) => void clock.after(0, action),
    });
    this.#stream = new MessageStream(this.#inbox);
    this.#inbox.reset(options.after);
    this.#acknowledger = new Acknowledger({
      clock,
      handledIndex: () => this.#inbox.handled,
      isReady: () => this.#connector.isReady,
      slackMs: () => this.crowd * timings.perConnectionMs.slack,
      random,
      send: (parts) => this.#connector.send(parts, 'end-of-turn'),
      wake: (atMs) => this.#wake(atMs),
    });
    this.#keeper = new SessionKeeper(options, {
      clock,
      queue: this.#queue,
      inbox: this.#inbox,
      acknowledger: this.#acknowledger,
      request: (request) => void this.request(request),
      watchDelayMs: () => watchDelayMs(this.crowd, random),
      wake: (atMs) => this.#wake(atMs),
      status: (status) => this.#statusListeners.emit(status),
      ended: () => this.#resolveCaughtUp(),
      reconnect: () => this.#connector.reconnect(),
    });
    const pool = new ServerPool(options.nodes, random);
    this.#connector = new Connector({ pool, dialer, clock, random, delay }, this.#host());
    this.#files =
      options.files === undefined
        ? null
        : new FileTransfers({
            ...options.files,
            clock,
            random,
            addresses: () => pool.addressesForBulk(),
            session: () => this.#keeper.session,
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
      this.#keeper.requested(request);
      if (isLogin(request) && this.user === null) this.#inbox.deliveryBegins();
      // The node must learn the cursors before the session ends.
      if (request.op === 'logout' || request.op === 'delete') this.#acknowledger.flush();
      this.#queue.add(
        request,
        this.#clock.monotonicMs(),
        (reply) => {
          this.#keeper.answered(request, reply);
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

  /**
   * Marks the conversation as read up to this sequence. Sent with a short delay, batched. With `mayWait`, the delay can be many seconds on a
   * crowded node.
   */
  markRead(conversation: string, sequence: number, { mayWait = false } = {}): void {
    if (!this.#isClosed) this.#acknowledger.markRead(conversation, sequence, mayWait);
  }

  /** Sends the read marks and acknowledgements that wait, if connected. */
  flush(): void {
    this.#acknowledger.flush();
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
    return this.#keeper.user;
  }

  /** Number of the connected node. */
  get node(): number | null {
    return this.#connector.active?.node ?? null;
  }

  /** Address of the connected node, or of the proxy in front of it. */
  get address(): ServerAddress | null {
    return this.#connector.active?.server.address ?? null;
  }

  /**
   * About how many connections the node has if it is crowded, else 0. During a failover, including the status `resumed`, it is still the
   * number of the previous node.
   */
  get crowd(): number {
    return this.#connector.crowd;
  }

  /** Pings the node. True if it is busy or answers late, and without a connection. */
  async isCongested(): Promise<boolean> {
    return (await this.#connector.active?.isCongested()) ?? true;
  }

  get session(): Session {
    return this.#keeper.session;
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

  // ——— the connection

  #received(frame: NativeFrame): void {
    if (!('ev' in frame)) {
      const effect = this.#queue.reply(frame, this.#clock.monotonicMs());
      if (effect === 'expired') this.#keeper.lost('expired');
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
    if (departs && event.user === this.#keeper.user) this.#inbox.forget(event.conversation);
    if (event.ev === 'skipped') this.#inbox.forget(event.conversation);
    if (event.ev === 'changed' && event.what === 'read')
      this.#acknowledger.confirmed(event.conversation, event.sequence);
    this.#eventListeners.emit(event);
  }

  #host(): ConnectorHost {
    return {
      hello: () => encodeHello(this.#keeper.session, this.#inbox.received, this.#name),
      interrupted: () => (this.#keeper.user === null ? [] : this.#queue.interrupted()),
      loginCount: () => this.#keeper.logins,
      welcomed: (welcome) => {
        if (this.#keeper.welcomed(welcome)) this.#sendQueued();
      },
      disconnected: () => this.#queue.disconnected(this.#clock.monotonicMs()),
      received: (frame) => this.#received(frame),
      sessionEnded: () => {
        // Its own request may have ended it through the previous node. The next connection gets that answer.
        if (!this.#queue.isEnding) this.#keeper.lost('ended');
      },
      status: (status) => this.#statusListeners.emit(status),
      waitingSinceMs: () => this.#queue.oldestSentMs(),
      hasRequests: () => this.#queue.size > 0,
      hasChanges: () => this.#queue.hasNumbered,
      hasUnsentMessage: () => this.#queue.hasUnsentMessage,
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
    this.#queue.expire(now, this.#connector.active?.awaitsPong);
    this.#keeper.work(now);
    const next = this.#connector.work(lateMs > timings.lateMs);
    this.#sendQueued();
    if (next !== null) this.#wake(next);
    if (this.#acknowledger.flushAtMs !== null) this.#wake(this.#acknowledger.flushAtMs);
    const again = this.#queue.nextRetryMs();
    // Each pass scans the whole queue, so a long queue retries in batches.
    const pauseMs = Math.min(
      timings.busyCheckMs,
      Math.floor(this.#queue.size * timings.retryPausePerRequestMs),
    );
    if (again !== null && this.#connector.isReady) this.#wake(Math.max(again, now + pauseMs));
  }
}

/** Delivered at once, unordered with respect to messages. */
function isTransientEvent(
  frame: NativeEvent | Welcome,
): frame is Exclude<ClientEvent, { readonly ev: 'amended' }> {
  return transientEvents.has(frame.ev);
}
