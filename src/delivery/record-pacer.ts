import type { Clock } from '../base/clock.ts';
import { KIB, MIB } from '../base/limits.ts';
import type { StreamRecord } from '../store/state-store.ts';

export const bytesPerTurn = 2 * MIB;
/** Smaller pages never wait. */
const largePageBytes = 32 * KIB;
/** The fixed cost of decoding and sending a record, as bytes. */
const recordOverheadBytes = 512;

/**
 * Spreads large pages of records over turns of the event loop: encoding many at once would hold up the heartbeats. It counts bytes, since
 * that work happens later in the callers, where `TurnBudget` cannot time it.
 */
export class RecordPacer {
  readonly #clock: Pick<Clock, 'after'>;
  /** The callers bound their number. */
  readonly #waiting: (() => void)[] = [];
  /** A renewal is scheduled while this is above 0. */
  #spentBytes = 0;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  /** Returns the page in a turn that has time for it. */
  pace(page: readonly StreamRecord[]): readonly StreamRecord[] | Promise<readonly StreamRecord[]> {
    const bytes = page.reduce((sum, { record }) => sum + record.length + recordOverheadBytes, 0);
    if (bytes < largePageBytes) return page;
    return new Promise((resolve) => {
      this.#waiting.push(() => {
        if (this.#spentBytes === 0) this.#clock.after(0, () => this.#renew());
        this.#spentBytes += bytes;
        resolve(page);
      });
      this.#release();
    });
  }

  #renew(): void {
    this.#spentBytes = 0;
    this.#release();
  }

  #release(): void {
    while (this.#spentBytes < bytesPerTurn && this.#waiting.length > 0) this.#waiting.shift()?.();
  }
}
