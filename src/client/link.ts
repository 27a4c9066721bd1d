/**
 * One connection to one node, speaking the native protocol. Whatever is sent in one turn is packed into as few frames as possible, because
 * a frame costs far more than its content.
 */
import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import { isCompactFrame, jsonOf, type Part, packCompact, unpackCompact } from '../protocol/compact-frames.ts';
import type { NativeFrame, Pong, Welcome } from '../protocol/native.ts';
import { CongestionCheck } from './congestion.ts';
import { type FaultReport, suggestsHang } from './liveness.ts';
import type { NetworkDelay } from './network-delay.ts';
import type { Dialer, Socket, SocketListener } from './ports.ts';
import type { Server } from './server-pool.ts';
import type { Status } from './status.ts';
import { timings } from './timings.ts';

export interface LinkListener {
  opened(link: Link): void;
  received(link: Link, frame: NativeFrame): void;
  /** Called once, unless `close` was called before. */
  lost(link: Link, reason: string): void;
}

export interface LinkPorts {
  readonly dialer: Dialer;
  readonly clock: Clock;
  readonly delay: NetworkDelay;
}

export class Link {
  readonly server: Server;
  /** Deadline for opening the connection. */
  readonly openByMs: number;
  readonly #clock: Clock;
  readonly #delay: NetworkDelay;
  readonly #timeouts: number;
  readonly #listener: LinkListener;
  readonly #socket: Socket;
  #state: 'dialling' | 'open' | 'closed' = 'dialling';
  #outgoing: Part[] = [];
  /** Set once the client sends several messages at a time. Until then, people can read the frames. */
  #isCompact = false;
  #flushQueued = false;
  #openingMs = 0;
  #helloTimeoutMs = 0;
  #lastPingMs = 0;
  #congestion: CongestionCheck | null = null;
  /** Monotonic time of the last frame received. */
  receivedMs: number;
  /** When the unanswered ping was sent; null when there is none. */
  pingedMs: number | null = null;
  /** For this and the next two, see `LinkActivity`. */
  expectedMs = 0;
  isSuspected = false;
  unansweredPings = 0;
  /** Set while another connection is sought: the last frame, or the oldest unanswered request if that came later. */
  silentSinceMs: number | null = null;
  /** When hello was sent; null on a standby connection. */
  helloSentMs: number | null = null;
  /** Logins answered before hello was sent. */
  #loginCount = 0;
  /** Requests were sent with hello. A crowded node welcomes such connections first. */
  #isUrgent = false;
  welcome: Welcome | null = null;
  welcomedMs = 0;
  /** Node number of the leader according to this node; null while it knows none. */
  leader: number | null = null;
  leaderlessSinceMs: number | null = null;
  /** When this node, which led, named its successor. */
  succeededMs: number | null = null;
  #hasLed = false;
  /** The node announced that it will close this connection, so its end is not a failure. */
  closingCode: string | null = null;
  /** Connections of a crowded node, else 0. Until the welcome, those of the previous node, whose clients may all come here. */
  crowd = 0;

  /** `timeouts`: attempts before this one that took too long. Each doubles the time for this one. */
  constructor(server: Server, { dialer, clock, delay }: LinkPorts, timeouts: number, listener: LinkListener) {
    this.#delay = delay;
    this.#timeouts = timeouts;
    this.server = server;
    this.#clock = clock;
    this.#listener = listener;
    this.receivedMs = clock.monotonicMs();
    this.openByMs = this.receivedMs + this.#timeoutMs(dialer.openMs ?? timings.dialMs, 'open');
    const events: SocketListener = {
      opened: () => this.#opened(),
      received: (text) => this.#received(text),
      closed: (reason) => this.#lost(reason),
    };
    this.#socket = dialer.dial(server.address, events, this.#timeoutMs(timings.dialMs, 'reach'));
  }

  #timeoutMs(baseMs: number, step: 'reach' | 'open' | 'hello'): number {
    const delayMs = this.#delay.expectedMs(this.#clock.monotonicMs()) * timings.delayFactor[step];
    return Math.max(
      baseMs,
      Math.min(timings.maxHandshakeMs[step], Math.max(baseMs * 2 ** this.#timeouts, delayMs)),
    );
  }

  /** A pong is still on its way, so other answers may be too. */
  get awaitsPong(): boolean {
    return this.unansweredPings > 0;
  }

  get isClosing(): boolean {
    return this.closingCode !== null;
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get node(): number | null {
    return this.welcome?.node ?? this.server.id;
  }

  get slackMs(): number {
    return this.crowd * timings.perConnectionMs.slack;
  }

  /** Deadline for opening the connection, then for the welcome. */
  get handshakeEndMs(): number {
    if (this.helloSentMs === null) return this.openByMs + this.slackMs;
    return (
      this.helloSentMs + this.#helloTimeoutMs + this.slackMs * (this.#isUrgent ? 1 : timings.queueSlackFactor)
    );
  }

  sendHello(parts: readonly Part[], loginCount: number): void {
    this.#loginCount = loginCount;
    this.#isUrgent = parts.length > 1;
    this.#helloTimeoutMs = this.#timeoutMs(timings.helloMs, 'hello');
    this.helloSentMs = this.#clock.monotonicMs();
    this.send(parts);
    this.flush();
  }

  welcomed(welcome: Welcome): void {
    this.welcome = welcome;
    this.welcomedMs = this.receivedMs;
    this.setLeader(welcome.leader);
    // Opening takes at least two round trips, and a welcome one.
    this.#delay.connected(Math.min(this.#openingMs / 2, this.receivedMs - (this.helloSentMs ?? 0)));
  }

  /** Whether a login was answered on another connection after this one sent hello, so that its welcome may be outdated. */
  isBehind(loginCount: number): boolean {
    return this.#loginCount < loginCount;
  }

  ping(): void {
    this.pingedMs = this.#clock.monotonicMs();
    this.#lastPingMs = this.pingedMs;
    this.expectedMs = this.#delay.expectedMs(this.pingedMs);
    this.unansweredPings++;
    this.send(['{"op":"ping"}']);
    this.flush();
  }

  /** Pings the node, and shortens the time for its pong, if another node's report suggests that it hangs. */
  checkReport(report: FaultReport): void {
    if (!suggestsHang(report, this)) return;
    this.isSuspected = true;
    if (this.pingedMs === null) this.ping();
  }

  /** Asks the node to send no more messages, unless it is too old for that. */
  unsubscribe(): void {
    if (this.welcome?.unsubscribe === true) this.send(['{"op":"unsubscribe"}']);
  }

  /** The client leaves this connection. Lets later timeouts allow for the time since the unanswered ping. */
  recordSilence(nowMs: number): void {
    if (this.pingedMs !== null && this.welcome !== null) this.#delay.abandoned(nowMs - this.pingedMs, nowMs);
  }

  downStatus(reason: string, nowMs: number): Status {
    const silence = this.silentSinceMs === null ? {} : { silentMs: nowMs - this.silentSinceMs };
    return { kind: 'down', node: this.node ?? 0, reason, ...silence };
  }

  /** Asks the node with a ping. Only for an open connection that was welcomed. */
  isCongested(): Promise<boolean> {
    if (this.#congestion === null) {
      this.#congestion = new CongestionCheck(this.pingedMs ?? this.#clock.monotonicMs(), this.#openingMs);
      // A second ping would extend the deadline of the first.
      if (this.pingedMs === null) this.ping();
    }
    return this.#congestion.result;
  }

  setLeader(leader: number | null): void {
    this.leader = leader;
    if (leader === null) {
      this.leaderlessSinceMs ??= this.#clock.monotonicMs();
      return;
    }
    this.leaderlessSinceMs = null;
    if (leader === this.node) {
      this.#hasLed = true;
      this.succeededMs = null;
    } else if (this.#hasLed) this.succeededMs ??= this.#clock.monotonicMs();
  }

  /** The parts are sent together at the end of this turn. */
  send(parts: readonly Part[]): void {
    if (this.#state === 'closed') return;
    for (const part of parts) this.#outgoing.push(part);
    if (this.#flushQueued) return;
    this.#flushQueued = true;
    queueMicrotask(() => {
      this.#flushQueued = false;
      this.flush();
    });
  }

  flush(): void {
    if (this.#state !== 'open') return;
    const parts = this.#outgoing.splice(0);
    if (this.welcome?.compact === true)
      this.#isCompact ||= parts.filter((part) => typeof part !== 'string').length > 1;
    if (this.#isCompact) for (const frame of packCompact(parts)) this.#socket.send(frame);
    else this.#sendJson(parts.map(jsonOf));
  }

  #sendJson(parts: readonly string[]): void {
    let start = 0;
    let bytes = 2;
    for (let index = 0; index < parts.length; index++) {
      const largest = maxUtf8Bytes(parts[index] ?? '') + 1;
      if (index > start && bytes + largest > limits.frameBytes) {
        this.#sendFrame(parts.slice(start, index));
        start = index;
        bytes = 2;
      }
      bytes += largest;
    }
    if (start < parts.length) this.#sendFrame(parts.slice(start));
  }

  /** Closes without telling the listener. */
  close(): void {
    if (this.#state === 'closed') return;
    this.flush();
    this.#release();
    this.#socket.close();
  }

  #release(): void {
    this.#state = 'closed';
    this.#outgoing = [];
    this.#congestion?.closed();
  }

  #sendFrame(parts: readonly string[]): void {
    this.#socket.send(parts.length === 1 ? (parts[0] ?? '') : `[${parts.join(',')}]`);
  }

  #opened(): void {
    if (this.#state !== 'dialling') return;
    this.#state = 'open';
    this.#openingMs = this.#clock.monotonicMs() - this.receivedMs;
    this.receivedMs += this.#openingMs;
    this.#listener.opened(this);
    this.flush();
  }

  #received(text: string): void {
    if (this.#state === 'closed') return;
    this.receivedMs = this.#clock.monotonicMs();
    if (this.pingedMs !== null && this.welcome !== null)
      this.#delay.silenceEnded(this.receivedMs - this.pingedMs, this.receivedMs);
    this.pingedMs = null;
    this.isSuspected = false;
    this.silentSinceMs = null;
    const frames = parseFrames(text);
    if (frames === null) {
      this.close();
      this.#listener.lost(this, 'the server does not speak the native protocol; use the HTTP port');
      return;
    }
    for (const frame of frames) {
      if ('ev' in frame && frame.ev === 'pong') this.#pongReceived(frame);
      if (this.#state === 'open') this.#listener.received(this, frame);
    }
  }

  #pongReceived(pong: Pong): void {
    this.#congestion?.answered(pong, this.receivedMs);
    this.#congestion = null;
    if (--this.unansweredPings === 0) this.#delay.answered(this.receivedMs - this.#lastPingMs);
  }

  #lost(reason: string): void {
    if (this.#state === 'closed') return;
    this.#release();
    this.#listener.lost(this, reason);
  }
}

/** Upper bound: one UTF-16 unit takes at most three bytes of UTF-8. */
function maxUtf8Bytes(text: string): number {
  return text.length * 3;
}

/** Accepts one object or an array of them; null if malformed. Field types are not checked: the user chose this server. */
function parseFrames(text: string): NativeFrame[] | null {
  try {
    const value: unknown = isCompactFrame(text)
      ? unpackCompact(text)?.map((part) => (typeof part === 'string' ? JSON.parse(part) : part))
      : JSON.parse(text);
    const list = Array.isArray(value) ? value : [value];
    return list.every(isFrame) ? list : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

function isFrame(value: unknown): value is NativeFrame {
  if (typeof value !== 'object' || value === null) return false;
  return 'ev' in value || 'n' in value || 'q' in value;
}
