import type { Clock, Timer } from '../../src/base/clock.ts';
import { settle } from './virtual-clock.ts';

/** For code that measures its own work: each reading is `stepMs` later. Timers fire in the next `turn`, whatever their delay. */
export class TurnClock implements Clock {
  readonly #stepMs: number;
  readonly #pending = new Set<{ readonly action: () => void }>();
  #nowMs = 0;

  constructor(stepMs: number) {
    this.#stepMs = stepMs;
  }

  get timers(): number {
    return this.#pending.size;
  }

  monotonicMs(): number {
    this.#nowMs += this.#stepMs;
    return this.#nowMs;
  }

  wallMs(): number {
    return 0;
  }

  after(_delayMs: number, action: () => void): Timer {
    const timer = { action };
    this.#pending.add(timer);
    return { cancel: () => void this.#pending.delete(timer) };
  }

  async turn(): Promise<void> {
    for (const timer of [...this.#pending]) if (this.#pending.delete(timer)) timer.action();
    await settle();
  }
}
