/** A pause of the process counts for no more than this. */
const MAX_STEP_MS = 500;

/** The time between ticks in which the process could work. */
export class TickSteps {
  #lastMs = 0;

  /** Returns the milliseconds since the previous call. */
  next(nowMs: number): number {
    const stepMs = Math.min(MAX_STEP_MS, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    return stepMs;
  }
}
