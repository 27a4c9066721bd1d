/**
 * Plans the move from a follower to the leader, which saves every request one hop. The clients of a crowded node stay, since their
 * handshakes would delay everybody's messages. In a small crowd, a client that keeps waiting for changes moves: a busy program, or a writer
 * on a slow node.
 */
import { limits } from '../base/limits.ts';
import type { Random } from '../base/prng.ts';
import type { ConnectorHost } from './connector-host.ts';
import type { Link } from './link.ts';
import type { Server, ServerPool } from './server-pool.ts';
import { timings } from './timings.ts';

export interface LeaderMoveOptions {
  readonly pool: ServerPool;
  readonly random: Random;
  readonly host: Pick<ConnectorHost, 'hasChanges' | 'wake'>;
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
    if (active === null || this.#leaderToMoveTo(active) === null) return;
    const { min, inCrowd, spread } = timings.moveMs;
    const leastMs = active.crowd > 0 ? inCrowd : min;
    this.#planAt(notBeforeMs + leastMs + this.#options.random.below(spread + active.slackMs));
  }

  /** In a crowd, whether the client has begun or ceased to wait for changes since `plan`. */
  isOutdated(active: Link | null): boolean {
    if (active === null || active.crowd === 0) return false;
    return (this.#dueMs === null) !== (this.#leaderToMoveTo(active) === null);
  }

  /** The server to connect to now, or null. Plans the next attempt, which `plan` or `cancel` replaces. */
  begin(active: Link | null, now: number): Server | null {
    this.#dueMs = null;
    const leader = active === null ? null : this.#leaderToMoveTo(active);
    const server = leader === null ? undefined : this.#options.pool.byId(leader);
    if (server === undefined) return null;
    this.#planAt(Math.max(now + timings.moveRetryMs, server.notBeforeMs));
    // Behind a proxy, only the standby connection tries other addresses: a candidate that hangs would delay a failover.
    if (active?.server.isProxy === true && !server.isReached) return null;
    return server.notBeforeMs > now ? null : server;
  }

  #leaderToMoveTo({ crowd, leader, node }: Link): number | null {
    const mayMove = crowd === 0 || (crowd < limits.largeCrowdConnections && this.#options.host.hasChanges());
    return mayMove && leader !== node ? leader : null;
  }

  #planAt(atMs: number): void {
    this.#dueMs = atMs;
    this.#options.host.wake(atMs);
  }
}
