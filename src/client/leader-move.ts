/** Plans the move from a follower to the leader, which saves every request one hop. The clients of a crowded node stay, to share the load. */
import type { Random } from '../base/prng.ts';
import type { Link } from './link.ts';
import type { Server, ServerPool } from './server-pool.ts';
import { timings } from './timings.ts';

export interface LeaderMoveOptions {
  readonly pool: ServerPool;
  readonly random: Random;
  readonly wake: (atMs: number) => void;
}

export class LeaderMove {
  readonly #options: LeaderMoveOptions;
  #dueMs: number | null = null;

  constructor(options: LeaderMoveOptions) {
    this.#options = options;
  }

  get dueMs(): number | null {
    return this.#dueMs;
  }

  isDue(now: number): boolean {
    return this.#dueMs !== null && this.#dueMs <= now;
  }

  cancel(): void {
    this.#dueMs = null;
  }

  /** Plans a move after `notBeforeMs`, with a random delay, if the active connection is not to the leader. */
  plan(active: Link | null, notBeforeMs: number): void {
    this.#dueMs = null;
    if (leaderElsewhere(active) === null) return;
    const { min, spread } = timings.moveMs;
    this.#planAt(notBeforeMs + min + this.#options.random.below(spread));
  }

  /** The server to connect to now, or null. Plans the next attempt, which `plan` or `cancel` replaces. */
  begin(active: Link | null, now: number): Server | null {
    this.#dueMs = null;
    const leader = leaderElsewhere(active);
    const server = leader === null ? undefined : this.#options.pool.byId(leader);
    if (server === undefined) return null;
    this.#planAt(Math.max(now + timings.moveRetryMs, server.notBeforeMs));
    // Behind a proxy, only the standby connection tries other addresses: a candidate that hangs would delay a failover.
    if (active?.server.isProxy === true && !server.isReached) return null;
    return server.notBeforeMs > now ? null : server;
  }

  #planAt(atMs: number): void {
    this.#dueMs = atMs;
    this.#options.wake(atMs);
  }
}

function leaderElsewhere(active: Link | null): number | null {
  return active === null || active.crowd > 0 || active.leader === active.node ? null : active.leader;
}
