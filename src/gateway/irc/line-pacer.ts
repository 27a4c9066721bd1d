import type { Clock } from '../../base/clock.ts';

/** A client may send the lines of this time at once. */
const burstMs = 4_000;
/** Lines after which other connections get their turn, also without a limit. */
const turnLines = 16;
/** Lines of a long reply that count as one line of the client. */
const replyLinesPerLine = 25;

/** Delays the lines of a flooding client. While a line waits, the connection reads only a bounded number ahead. */
export class LinePacer {
  readonly #clock: Clock;
  readonly #lineMs: number;
  /** When the lines so far would have arrived at the allowed rate. */
  #dueMs = 0;
  #lines = 0;

  /** `linesPerSecond` 0: unlimited. */
  constructor(clock: Clock, linesPerSecond: number) {
    this.#clock = clock;
    this.#lineMs = linesPerSecond === 0 ? 0 : 1_000 / linesPerSecond;
  }

  /** Counts a long reply, at most as a whole burst. */
  charge(replyLines: number): void {
    this.#dueMs += Math.min(burstMs, Math.floor(replyLines / replyLinesPerLine) * this.#lineMs);
  }

  /** Resolves when the next line may run. */
  async admit(): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    this.#dueMs = Math.max(this.#dueMs, nowMs) + this.#lineMs;
    this.#lines += 1;
    const waitMs = Math.max(0, this.#dueMs - nowMs - burstMs);
    if (waitMs > 0 || this.#lines % turnLines === 0)
      await new Promise<void>((resolve) => this.#clock.after(waitMs, resolve));
  }
}
