/** The standby connection: open to another node than the active one, but without a hello, so that a failover needs no handshake. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/prng.ts';
import type { Link } from './link.ts';
import type { Server, ServerPool } from './server-pool.ts';
import { maxPostponements, timings } from './timings.ts';

export interface StandbyOptions {
  readonly pool: ServerPool;
  readonly clock: Clock;
  readonly random: Random;
  readonly dial: (server: Server) => Link;
  /** Call `work` at this time or before. */
  readonly wake: (atMs: number) => void;
}

export class Standby {
  readonly #options: StandbyOptions;
  #link: Link | null = null;
  #openAtMs: number | null = null;
  #crowd = 0;
  /** The planned opening is one of a crowd's, and waits while the active connection is congested. */
  #isPaced = false;
  #postponements = 0;

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  get server(): Server | null {
    return this.#link?.server ?? null;
  }

  get isOpen(): boolean {
    return this.#link?.isOpen === true;
  }

  isLink(link: Link): boolean {
    return link === this.#link;
  }

  /** Schedules opening a standby connection. */
  plan(delayMs: number = timings.standbyMs.min, crowd = this.#crowd): void {
    if (this.#openAtMs !== null) return;
    const { clock, random, wake } = this.#options;
    const { pause, spread } = timings.perConnectionMs;
    this.#isPaced = crowd > 0;
    this.#openAtMs =
      clock.monotonicMs() + delayMs + crowd * pause + random.below(timings.standbyMs.spread + crowd * spread);
    wake(this.#openAtMs);
  }

  /** Spreads the handshakes of that many clients, including one that is planned. */
  setCrowd(connections: number): void {
    this.#crowd = connections;
    this.cancel();
    this.plan();
  }

  /** There is no active connection to back up. */
  cancel(): void {
    this.#openAtMs = null;
  }

  /** Hands the connection over for use. It may still be opening. */
  take(): Link | null {
    const link = this.#link;
    this.#link = null;
    return link;
  }

  /** Takes a connection that turned out not to be needed, if it can serve as the standby; closes it otherwise. */
  keep(link: Link): void {
    if (this.#link === null && link.helloSentMs === null) this.#link = link;
    else link.close();
  }

  lost(link: Link): void {
    const { pool, clock } = this.#options;
    this.#link = null;
    if (!link.isClosing) pool.failed(link.server, clock.monotonicMs());
    // Connections that time out are already spread.
    this.plan(timings.standbyRetryMs, link.closingCode === 'IDLE' ? 0 : this.#crowd);
  }

  close(): void {
    this.#link?.close();
    this.#link = null;
    this.#openAtMs = null;
  }

  /** `isMoving`: a candidate is being tried, and may need the standby's node. */
  work(active: Link | null, isMoving: boolean): void {
    const { pool, clock, dial } = this.#options;
    const now = clock.monotonicMs();
    const link = this.#link;
    if (link !== null && !link.isOpen && now >= this.openByMs(link)) {
      link.close();
      this.lost(link);
    }
    if (this.#openAtMs === null || this.#openAtMs > now) return;
    this.#openAtMs = null;
    if (active === null) return;
    const inUse = active.server;
    if (this.#link?.server === inUse) this.close();
    if (this.#link !== null) return;
    if (isMoving) {
      this.plan(timings.standbyRetryMs);
      return;
    }
    const choice = pool.chooseStandby(now, inUse);
    if (choice === undefined) return;
    if (choice.delayMs > 0) this.plan(choice.delayMs);
    else if (this.#isPaced && this.#postponements < maxPostponements) void this.#pace(active);
    else {
      this.#postponements = 0;
      this.#link = dial(choice.server);
    }
  }

  async #pace(active: Link): Promise<void> {
    if (await active.isCongested()) {
      this.#postponements++;
      this.plan();
      return;
    }
    this.#isPaced = false;
    this.#openAtMs = this.#options.clock.monotonicMs();
    this.#options.wake(this.#openAtMs);
  }

  /** When to call `work` next. */
  dueMs(): number | null {
    const link = this.#link;
    const openMs = link === null || link.isOpen ? null : this.openByMs(link);
    if (openMs === null || this.#openAtMs === null) return openMs ?? this.#openAtMs;
    return Math.min(openMs, this.#openAtMs);
  }

  /**
   * Node.js accepts one connection in each turn of its event loop, so the queue of a busy node moves slowly. Connections that are given up
   * stay in it, and the node would reach no others.
   */
  openByMs(link: Link): number {
    return link.openByMs + this.#crowd * timings.perConnectionMs.slack * timings.queueSlackFactor;
  }
}
