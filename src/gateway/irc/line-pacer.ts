import type { Clock } from '../../base/clock.ts';
import type { TurnQueue } from '../../base/turn-queue.ts';

/** A client may send the lines of this time at once. */
const burstMs = 4_000;
/** Also without a limit, a client floods while it is this many lines ahead of one line in `floodLineMs`. */
export const floodLines = 16;
const floodLineMs = 100;
/** Lines of a long reply that count as one line of the client. */
const replyLinesPerLine = 25;

/** Delays the lines of a flooding client. While a line waits, the connection reads only a bounded number ahead. */
export class LinePacer {
  readonly #clock: Clock;
  readonly #floods: TurnQueue;
  readonly #lineMs: number;
  /** When the lines so far would have arrived at the allowed rate. */
  #dueMs = 0;
  /** The same at one line in `floodLineMs`, and at most `floodLines` ahead. */
  #calmMs = 0;

  /** `linesPerSecond` 0: unlimited. `floods`: where all flooding clients of a node take turns, line by line. */
  constructor(clock: Clock, linesPerSecond: number, floods: TurnQueue) {
    this.#floods = floods;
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
    const waitMs = this.#dueMs - nowMs - burstMs;
    const floodFromMs = nowMs + floodLines * floodLineMs;
    const isFlooding = this.#calmMs + floodLineMs > floodFromMs;
    this.#calmMs = Math.min(Math.max(this.#calmMs, nowMs) + floodLineMs, floodFromMs);
    if (waitMs > 0) await new Promise<void>((resolve) => this.#clock.after(waitMs, resolve));
    if (isFlooding) await this.#floods.wait();
  }
}
