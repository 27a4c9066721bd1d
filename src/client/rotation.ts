/** Limits how often a client leaves a node that cannot serve: without it, all clients would circle while there is no leader. Pure. */
import { limits } from '../base/limits.ts';
import type { Random } from '../base/prng.ts';
import type { ConnectorHost } from './connector-host.ts';
import type { Link } from './link.ts';
import { timings } from './timings.ts';

type Requests = Pick<ConnectorHost, 'hasRequests' | 'waitingSinceMs'>;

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

  /** When to leave the node; null while it serves. An idle client leaves one that knows no leader too: the others may have new messages. */
  dueMs(link: Link, requests: Requests): number | null {
    const { leaderlessSinceMs, slackMs } = link;
    if (leaderlessSinceMs === null) return this.#formerLeaderDueMs(link, requests);
    if (requests.hasRequests()) {
      const waitMs = timings.leaderlessMs + slackMs * timings.busySlackShare;
      return Math.max(leaderlessSinceMs + waitMs, this.#notBeforeMs);
    }
    this.#spread ??= slackMs > 0 ? 1 + this.#random.fraction() : null;
    const spreadMs = slackMs * (this.#spread ?? 0);
    // The first attempt has the standby connection. Later ones cost a handshake, also when no node has a leader.
    if (this.hasBegun(link)) return this.#notBeforeMs + spreadMs * timings.queueSlackFactor;
    return leaderlessSinceMs + timings.idleLeaderlessMs + spreadMs / 2;
  }

  /**
   * A former leader that does not answer what it got before its successor's election probably lost its place because its disk hangs. Only
   * for a small crowd: fewer clients move to the new leader anyway, and in a large one any answer can take that long.
   */
  #formerLeaderDueMs({ succeededMs, crowd }: Link, requests: Requests): number | null {
    if (succeededMs === null || crowd === 0 || crowd >= limits.largeCrowdConnections) return null;
    const sinceMs = requests.waitingSinceMs();
    if (sinceMs === null || sinceMs > succeededMs) return null;
    return Math.max(succeededMs + timings.formerLeaderMs, this.#notBeforeMs);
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
