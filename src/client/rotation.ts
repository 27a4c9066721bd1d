/** Limits how often a client leaves a node that cannot serve: without it, all clients would circle while there is no leader. Pure. */
import type { Random } from '../base/prng.ts';
import type { Link } from './link.ts';
import { timings } from './timings.ts';

export class Rotation {
  readonly #random: Random;
  #notBeforeMs = 0;
  #inRow = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Until then, the client does not return to the node it left either. */
  get notBeforeMs(): number {
    return this.#notBeforeMs;
  }

  /** When to leave a node that knows no leader; null if it knows one. */
  dueMs({ leaderlessSinceMs, slackMs }: Link): number | null {
    if (leaderlessSinceMs === null) return null;
    return Math.max(
      leaderlessSinceMs + timings.leaderlessMs + slackMs * timings.busySlackShare,
      this.#notBeforeMs,
    );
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
