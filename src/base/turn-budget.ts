import type { Clock } from './clock.ts';

/**
 * Limits the time that jobs of unknown size take together in one turn of the event loop. Within the budget a job runs at once. Otherwise it
 * waits, and the owners of waiting jobs take turns. The caller bounds their number.
 */
export class TurnBudget {
  readonly #clock: Pick<Clock, 'after' | 'monotonicMs'>;
  readonly #budgetMs: number;
  /** By owner, the next one first. No list is empty. */
  readonly #waiting = new Map<object, (() => void)[]>();
  /** A renewal is scheduled while this is above 0. */
  #spentMs = 0;

  constructor(clock: Pick<Clock, 'after' | 'monotonicMs'>, budgetMs: number) {
    this.#clock = clock;
    this.#budgetMs = budgetMs;
  }

  /** The jobs of one owner run in order. Rejects if the job throws. */
  run<Result>(owner: object, job: () => Result): Promise<Result> {
    return new Promise((resolve) => {
      const start = (): void => resolve(this.#measure(job));
      const own = this.#waiting.get(owner);
      if (own !== undefined) own.push(start);
      else if (this.#spentMs >= this.#budgetMs) this.#waiting.set(owner, [start]);
      else start();
    });
  }

  async #measure<Result>(job: () => Result): Promise<Result> {
    const startMs = this.#clock.monotonicMs();
    try {
      return job();
    } finally {
      const tookMs = this.#clock.monotonicMs() - startMs;
      if (this.#spentMs === 0 && tookMs > 0) this.#clock.after(0, () => this.#renew());
      this.#spentMs += tookMs;
    }
  }

  #renew(): void {
    this.#spentMs = 0;
    for (const [owner, jobs] of this.#waiting) {
      if (this.#spentMs >= this.#budgetMs) return;
      const start = jobs.shift();
      this.#waiting.delete(owner);
      if (jobs.length > 0) this.#waiting.set(owner, jobs);
      start?.();
    }
  }
}
