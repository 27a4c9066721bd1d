/** Limits how often a client leaves a node that cannot serve: without it, all clients would circle while there is no leader. Pure. */
import type { Random } from '../base/prng.ts';
import type { Link } from './link.ts';
import { timings } from './timings.ts';

export class Rotation {
  readonly #random: Random;
  #notBeforeMs = 0;
  #inRow = 0;
  /** A random factor from 1 to 2, so that a crowd does not leave at once. */
  #spread: number | null = null;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Until then, the client does not return to the node it left either. */
  get notBeforeMs(): number {
    return this.#notBeforeMs;
  }

  /** When to leave a node that knows no leader; null if it knows one. An idle client leaves too: the other nodes may have new messages. */
  dueMs(link: Link, hasRequests: boolean): number | null {
    const { leaderlessSinceMs, slackMs } = link;
    if (leaderlessSinceMs === null) return null;
    if (hasRequests) {
      const waitMs = timings.leaderlessMs + slackMs * timings.busySlackShare;
      return Math.max(leaderlessSinceMs + waitMs, this.#notBeforeMs);
    }
    this.#spread ??= slackMs > 0 ? 1 + this.#random.fraction() : null;
    const spreadMs = slackMs * (this.#spread ?? 0);
    // The first attempt has the standby connection. Later ones cost a handshake, also when no node has a leader.
    if (this.hasBegun(link)) return this.#notBeforeMs + spreadMs * timings.queueSlackFactor;
    return leaderlessSinceMs + timings.idleLeaderlessMs + spreadMs / 2;
  }

  /** Whether another node was tried since this one lost its leader. */
  hasBegun({ leaderlessSinceMs }: Link): boolean {
    return leaderlessSinceMs !== null && this.#notBeforeMs > leaderlessSinceMs;
  }

  /** False: too soon after the last one. */
  begin(nowMs: number): boolean {
    if (nowMs < this.#notBeforeMs) return false;
    const { first, max } = timings.rotateMs;
    if (nowMs - this.#notBeforeMs > 2 * max) this.#inRow = 0;
    const pauseMs = Math.min(max, first * 2 ** Math.min(8, this.#inRow));
    this.#inRow += 1;
    this.#notBeforeMs = nowMs + pauseMs * (1 - this.#random.fraction() / 2);
    return true;
  }

  leaderElected(): void {
    this.#notBeforeMs = 0;
  }
}
