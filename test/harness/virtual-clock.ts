/** A clock that only tests advance. Timers fire by time, then in the order of their creation. */
import type { Clock, Timer } from '../../src/base/clock.ts';

interface Pending {
  readonly atMs: number;
  readonly action: () => void;
}

export class VirtualClock implements Clock {
  #nowMs = 0;
  /** Sorted so that the last timer fires first. */
  readonly #pending: Pending[] = [];

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return 1_700_000_000_000 + this.#nowMs;
  }

  after(delayMs: number, action: () => void): Timer {
    const timer: Pending = { atMs: this.#nowMs + Math.max(0, delayMs), action };
    this.#pending.splice(this.#pending.findLastIndex(({ atMs }) => atMs > timer.atMs) + 1, 0, timer);
    return {
      cancel: () => {
        const at = this.#pending.indexOf(timer);
        if (at !== -1) this.#pending.splice(at, 1);
      },
    };
  }

  get timers(): number {
    return this.#pending.length;
  }

  /** Advances the time and runs due timers; promises settle between them. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    await settle();
    for (;;) {
      const due = this.#pending.at(-1);
      if (due === undefined || due.atMs > endMs) break;
      this.#pending.pop();
      this.#nowMs = due.atMs;
      due.action();
      await settle();
    }
    this.#nowMs = endMs;
  }
}

/** Waits until all promises that can settle have done so. */
export async function settle(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
}
