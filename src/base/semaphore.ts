import { CodedError } from './errors.ts';

/** Limits concurrent work. Further work waits in a bounded queue. */
export class Semaphore {
  readonly #max: number;
  readonly #maxWaiting: number;
  readonly #waiting: (() => void)[] = [];
  #taken = 0;

  constructor(max: number, maxWaiting: number) {
    this.#max = max;
    this.#maxWaiting = maxWaiting;
  }

  /** Rejects with BUSY if the queue is full. */
  async run<Value>(work: () => Promise<Value>): Promise<Value> {
    const queued = this.acquire();
    if (queued !== null) await queued;
    try {
      return await work();
    } finally {
      this.release();
    }
  }

  /** Null if there is no need to wait. Throws BUSY if the queue is full. */
  acquire(): Promise<void> | null {
    if (this.#taken < this.#max) {
      this.#taken += 1;
      return null;
    }
    if (this.#waiting.length >= this.#maxWaiting) throw new CodedError('BUSY');
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  release(): void {
    const next = this.#waiting.shift();
    // Pass the permit to the next in the queue, so that new work cannot overtake it.
    if (next === undefined) this.#taken -= 1;
    else next();
  }
}
