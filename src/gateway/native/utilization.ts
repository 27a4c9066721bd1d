import type { Clock } from '../../base/clock.ts';

const minWindowMs = 100;
/** Above this share, more work quickly lengthens the queues. */
const busyShare = 0.8;

/** Tells whether the event loop has time to spare. Measures between calls, so an unused node needs no timer. */
export class Utilization {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #idleMs: () => number;
  #last: { readonly atMs: number; readonly idleMs: number; readonly isBusy: boolean };

  /** `idleMs`: for how long the event loop has waited for events in total. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, idleMs: () => number) {
    this.#clock = clock;
    this.#idleMs = idleMs;
    this.#last = { atMs: clock.monotonicMs(), idleMs: idleMs(), isBusy: false };
  }

  isBusy(): boolean {
    const atMs = this.#clock.monotonicMs();
    const windowMs = atMs - this.#last.atMs;
    if (windowMs >= minWindowMs) {
      const idleMs = this.#idleMs();
      const activeMs = windowMs - (idleMs - this.#last.idleMs);
      this.#last = { atMs, idleMs, isBusy: activeMs > busyShare * windowMs };
    }
    return this.#last.isBusy;
  }
}
