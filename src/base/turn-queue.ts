import type { Clock } from './clock.ts';

/** Lets callers go on one at a time, each in a turn of its own, so that their number does not delay other work. */
export class TurnQueue {
  readonly #clock: Pick<Clock, 'after'>;
  #last = Promise.resolve();
  #waiting = 0;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  get waiting(): number {
    return this.#waiting;
  }

  wait(): Promise<void> {
    this.#waiting += 1;
    this.#last = this.#last.then(async () => {
      await new Promise<void>((resolve) => this.#clock.after(0, resolve));
      this.#waiting -= 1;
    });
    return this.#last;
  }
}
