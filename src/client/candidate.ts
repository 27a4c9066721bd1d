/** The candidate connection: the standby or a new one, from the decision to connect until its welcome. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/prng.ts';
import type { ConnectorHost } from './connector-host.ts';
import type { Link } from './link.ts';
import type { Server, ServerPool } from './server-pool.ts';
import type { Standby } from './standby.ts';
import { returnDelayMs, timings } from './timings.ts';

export interface CandidateOptions {
  readonly pool: ServerPool;
  readonly clock: Clock;
  readonly random: Random;
  readonly standby: Standby;
  readonly host: ConnectorHost;
  readonly dial: (server: Server, timeouts: number) => Link;
  /** The node of the active connection. */
  readonly inUse: () => Server | null;
}

export class Candidate {
  /** See `Link.crowd`. */
  crowd = 0;
  readonly #options: CandidateOptions;
  #link: Link | null = null;
  #connectAtMs: number | null = null;
  #triedMs = 0;
  /** Attempts that took too long since the last welcome. */
  #timeouts = 0;
  #isHurried = false;
  #isClosed = false;

  constructor(options: CandidateOptions) {
    this.#options = options;
  }

  get link(): Link | null {
    return this.#link;
  }

  /** When a planned attempt is due. */
  get connectAtMs(): number | null {
    return this.#connectAtMs;
  }

  /** Takes the standby connection, or dials the best node besides the one in use. Does nothing while a candidate is tried. */
  connect(): void {
    if (this.#isClosed || this.#link !== null) return;
    const { pool, clock, standby, inUse } = this.#options;
    this.#connectAtMs = null;
    const now = clock.monotonicMs();
    const active = inUse();
    const choice = pool.choose(now, active === null ? [] : [active]);
    // Behind a proxy, a standby connection that is still opening will probably never open.
    const link = choice?.server.isProxy === true && !standby.isOpen ? null : standby.take();
    if (link !== null) {
      this.#try(link);
      return;
    }
    if (choice === undefined) return;
    if (choice.delayMs > 0) this.plan(now + choice.delayMs);
    else this.dial(choice.server);
  }

  /** In a crowd, waits longer with each failure. */
  connectAfter(failures: number): void {
    const { pool, standby, clock, random } = this.#options;
    const isProxied = !standby.isOpen && pool.hasProxy;
    if (this.crowd === 0 || failures === 0) this.connect();
    else this.plan(clock.monotonicMs() + returnDelayMs(this.crowd, failures, isProxied, random));
  }

  /** A client whose user writes during a failover goes ahead of the idle crowd, once: all readers of the message wait for it. */
  hurryForMessage(): void {
    const { host, inUse } = this.#options;
    if (inUse() !== null) this.#isHurried = false;
    else if (this.crowd > 0 && !this.#isHurried && host.hasUnsentMessage()) {
      this.#isHurried = true;
      if (this.#link === null) this.connect();
      else if (this.#link.isOpen) this.#link.ping();
    }
  }

  plan(atMs: number): void {
    this.#connectAtMs = atMs;
    this.#options.host.wake(atMs);
  }

  cancelPlan(): void {
    this.#connectAtMs = null;
  }

  dial(server: Server): void {
    this.#options.host.status({ kind: 'connecting', ...server.address });
    this.#try(this.#options.dial(server, this.#timeouts));
  }

  /** Call it when the candidate has opened. */
  sendHello(link: Link): void {
    const { host, inUse } = this.#options;
    link.sendHello([host.hello(), ...(inUse() === null ? host.interrupted() : [])], host.loginCount());
    // A node first welcomes those who have sent any request after their hello.
    if (this.#isHurried) link.ping();
  }

  /** When to give the candidate up; null without one. `isProbing`: the active connection is silent. */
  giveUpMs(isProbing: boolean): number | null {
    const link = this.#link;
    if (link === null) return null;
    return isProbing && !link.isOpen ? this.#options.standby.openByMs(link) : this.#deadlineOf(link);
  }

  #deadlineOf({ server, isOpen, handshakeEndMs, slackMs }: Link): number {
    return server.isBlocked && !isOpen
      ? Math.min(handshakeEndMs, this.#triedMs + timings.blockedDialMs + slackMs)
      : handshakeEndMs;
  }

  /** A failure that was not quick may come from a slow network. With an active connection, the delay of the network is known. */
  failed(nowMs: number): void {
    this.#link = null;
    if (this.#options.inUse() === null && nowMs - this.#triedMs > timings.dialMs / 2) this.#timeouts++;
  }

  welcomed(): void {
    this.#link = null;
    this.#timeouts = 0;
  }

  /** Hands the connection over: it is no longer the candidate. */
  take(): Link | null {
    const link = this.#link;
    this.#link = null;
    return link;
  }

  /** No further attempts follow. */
  close(): void {
    this.#isClosed = true;
    this.take()?.close();
  }

  #try(link: Link): void {
    this.#link = link;
    this.#triedMs = this.#options.clock.monotonicMs();
    link.crowd = this.crowd;
    if (link.isOpen) this.sendHello(link);
    this.#options.host.wake(this.#deadlineOf(link));
  }
}
