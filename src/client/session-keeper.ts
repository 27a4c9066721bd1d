/** Keeps the client's session: follows its login, resumes it on each new connection, and replaces it when it ends. */
import type { Clock } from '../base/clock.ts';
import { errorTable } from '../base/errors.ts';
import type { Welcome } from '../protocol/native.ts';
import type { ClientRequest } from '../protocol/operations.ts';
import type { Reply } from '../protocol/requests.ts';
import type { Acknowledger } from './acknowledger.ts';
import type { Inbox } from './inbox.ts';
import type { Secrets } from './ports.ts';
import type { RequestQueue } from './request-queue.ts';
import { newSession } from './session.ts';
import type { Status } from './status.ts';
import { timings } from './timings.ts';
import type { ClientOptions, Session } from './types.ts';

export interface SessionHost {
  readonly clock: Clock;
  readonly queue: RequestQueue;
  readonly inbox: Inbox;
  readonly acknowledger: Acknowledger;
  request(request: ClientRequest): void;
  /** How long a new connection waits before it subscribes to presence. */
  watchDelayMs(): number;
  /** Call `work` at this time. */
  wake(atMs: number): void;
  status(status: Status): void;
  /** The session has ended: none of its messages will follow. */
  ended(): void;
  /** Presents the session to the node on a new connection. */
  reconnect(): void;
}

export class SessionKeeper {
  readonly #host: SessionHost;
  readonly #secrets: Secrets;
  #session: Session;
  /** The session is older than this process: the first welcome tells which request numbers are used. */
  #isAdopted: boolean;
  #token: string | null;
  #isEnteringToken = false;
  #user: string | null = null;
  #logins = 0;
  /** Each new connection must subscribe to presence again. */
  #watch: ClientRequest | null = null;
  /** May be unanswered. */
  #latestWatch: ClientRequest | null = null;
  #watchAtMs: number | null = null;
  #isReplacing = false;

  constructor(options: Pick<ClientOptions, 'secrets' | 'session' | 'token'>, host: SessionHost) {
    this.#host = host;
    this.#secrets = options.secrets;
    this.#session = options.session ?? newSession(options.secrets);
    this.#isAdopted = options.session !== undefined;
    this.#token = options.token ?? null;
  }

  get session(): Session {
    return this.#session;
  }

  get user(): string | null {
    return this.#user;
  }

  /** Logins answered, over all sessions. */
  get logins(): number {
    return this.#logins;
  }

  /** Call it for every request, also those of this class: any `watch` cancels the postponed one. */
  requested(request: ClientRequest): void {
    if (request.op !== 'watch') return;
    this.#latestWatch = request;
    this.#watchAtMs = null;
    if (request.on === false) this.#watch = null;
  }

  work(nowMs: number): void {
    if (this.#watchAtMs === null || this.#watch === null) return;
    if (this.#watchAtMs <= nowMs) this.#host.request(this.#watch);
    else this.#host.wake(this.#watchAtMs);
  }

  /** Call it before the program learns the outcome. */
  answered(request: ClientRequest, reply: Reply): void {
    if (reply.kind !== 'receipt') {
      if (request === this.#latestWatch && (reply.kind === 'unknown' || errorTable[reply.code]?.retry))
        this.#watchAgain(timings.watchRetryMs);
      // A login that was given up has taken effect after all. The next welcome names the user.
      if (reply.kind === 'rejection' && reply.code === 'ALREADY_LOGGED_IN' && this.#user === null)
        this.#host.reconnect();
      return;
    }
    if (reply.value.op === 'login') {
      this.#user = reply.value.user;
      this.#logins += 1;
    }
    if (reply.value.op === 'watch') this.#watch = reply.value.on ? request : null;
    if ((request.op !== 'logout' && request.op !== 'delete') || this.#isReplacing) return;
    this.#token = null;
    this.#replace();
  }

  /** False if the session was replaced, and the connection with it. */
  welcomed(welcome: Welcome): boolean {
    const { clock, queue, inbox, acknowledger } = this.#host;
    if (this.#isAdopted) {
      this.#isAdopted = false;
      // An unknown session may still be opened by a delayed request 1 of the earlier process, which ours would collide with.
      const isOpen = welcome.user !== null || welcome.highest > 0;
      if (isOpen) queue.skipNumbers(welcome.highest, clock.wallMs());
      else if (!queue.hasNumbered) {
        this.#session = newSession(this.#secrets);
        this.#host.reconnect();
        return false;
      }
    }
    if (welcome.user === null && this.#user !== null && !queue.isEnding) {
      this.lost('expired');
      return false;
    }
    if (welcome.user !== null) {
      this.#user = welcome.user;
      inbox.deliveryBegins();
      this.#watchAgain(0);
      this.#host.status({ kind: 'resumed', node: welcome.node, user: welcome.user });
      acknowledger.resumed();
    } else if (this.#token !== null) {
      this.#enterToken(this.#token);
    }
    return true;
  }

  lost(reason: 'expired' | 'ended'): void {
    const wasLoggedIn = this.#user !== null;
    this.#replace();
    if (wasLoggedIn) this.#host.status({ kind: 'session-lost', reason });
  }

  #watchAgain(pauseMs: number): void {
    const nowMs = this.#host.clock.monotonicMs();
    this.#watchAtMs = this.#watch === null ? null : nowMs + pauseMs + this.#host.watchDelayMs();
    this.work(nowMs);
  }

  /** Logs in with the access token before any other request is sent. */
  #enterToken(token: string): void {
    if (this.#isEnteringToken) return;
    this.#isEnteringToken = true;
    const { clock, queue, inbox } = this.#host;
    const request = { op: 'enter-token', token } as const;
    inbox.deliveryBegins();
    queue.addFirst(request, clock.monotonicMs(), (reply) => {
      this.#isEnteringToken = false;
      this.answered(request, reply);
      if (reply.kind !== 'rejection') return;
      this.#token = null;
      this.#host.status({ kind: 'token-refused', text: reply.text });
    });
  }

  /** Replaces the session by a new one, which is not logged in. */
  #replace(): void {
    const { queue, inbox, acknowledger } = this.#host;
    const wasLoggedIn = this.#user !== null;
    acknowledger.flush();
    this.#session = newSession(this.#secrets);
    this.#isAdopted = false;
    this.#user = null;
    this.#watch = null;
    inbox.reset(undefined);
    acknowledger.reset();
    this.#isReplacing = true;
    queue.loseSession(wasLoggedIn);
    this.#isReplacing = false;
    this.#host.ended();
    this.#host.reconnect();
  }
}
