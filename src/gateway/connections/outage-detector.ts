import type { Clock, Timer } from '../../base/clock.ts';
import { Listeners } from '../../base/listeners.ts';

/** Longer than an election. */
export const outageMs = 3_000;

/** Tells a lost majority from a change of leader. */
export class OutageDetector {
  readonly changes = new Listeners<[isDown: boolean]>();
  readonly #clock: Clock;
  #isDown = false;
  #timer: Timer | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isDown(): boolean {
    return this.#isDown;
  }

  observe(leader: number | null): void {
    if (leader === null) {
      this.#timer ??= this.#clock.after(outageMs, () => this.#set(true));
      return;
    }
    this.stop();
    if (this.#isDown) this.#set(false);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #set(isDown: boolean): void {
    this.#isDown = isDown;
    this.changes.notify(isDown);
  }
}
