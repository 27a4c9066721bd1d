import type { Clock, Timer } from '../../base/clock.ts';

/** With fewer unanswered proposals, none waits for another. */
const BUSY_PROPOSALS = 8;
/** A round of writes and frames costs as much as a few dozen messages, so smaller halves would lower the throughput. */
const SMALL_BATCH = 32;
/** Larger batches save little, and overlap less. */
const FULL_BATCH = 128;
const MAX_DELAY_MS = 4;
/** After a longer pause, the last batch says nothing about the next. */
const RECENT_MS = 25;

/**
 * Delays a busy node's proposals by up to `MAX_DELAY_MS` to form larger batches. It expects the peak number in flight since the last batch,
 * because pipelining clients send a new request for each reply. Above `SMALL_BATCH` it waits for half of that number, so that the node
 * works on one batch while the disks write the other.
 *
 * While proposals overlap, batches that are not full are also `gapMs` apart. A single caller that awaits each reply never waits.
 */
export class GroupCommit {
  readonly #clock: Clock;
  readonly #wake: () => void;
  readonly #gapMs: () => number;
  #expected = 0;
  #sentMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | null = null;

  constructor(clock: Clock, wake: () => void, gapMs = (): number => 0) {
    this.#clock = clock;
    this.#wake = wake;
    this.#gapMs = gapMs;
  }

  /** Whether to send the `unsent` ones of all `unanswered` proposals now. If not, `wake` is called in time. */
  isDue(unsent: number, unanswered: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#expected = Math.max(this.#expected, unanswered);
    const delayMs = this.#delayMs(unsent, nowMs - this.#sentMs);
    if (delayMs > 0) {
      this.#timer ??= this.#clock.after(delayMs, () => {
        this.release();
        this.#wake();
      });
      return false;
    }
    this.release();
    this.#expected = unanswered;
    this.#sentMs = nowMs;
    return true;
  }

  #delayMs(unsent: number, pauseMs: number): number {
    if (unsent >= FULL_BATCH || this.#expected <= 1) return 0;
    const target = Math.min(this.#expected, Math.max(SMALL_BATCH, this.#expected / 2));
    const expectsMore = this.#expected >= BUSY_PROPOSALS && unsent < target && pauseMs < RECENT_MS;
    return Math.max(expectsMore ? MAX_DELAY_MS : 0, Math.floor(this.#gapMs() - pauseMs));
  }

  /** The next batch does not wait. */
  release(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#sentMs = Number.NEGATIVE_INFINITY;
  }
}
