/** Tells when the operating system has taken what was written to a stream. Messages of the line dialects count as delivered from then on. */
import type { Writable } from 'node:stream';
import type { Taken } from './line-connection.ts';

export type WrittenStream = Pick<Writable, 'destroyed'>;

export class WriteProgress {
  readonly #stream: WrittenStream;
  /** Callbacks of the newest unfinished write; null when all is taken. */
  #newest: Taken[] | null = null;

  constructor(stream: WrittenStream) {
    this.#stream = stream;
  }

  /** Returns the callback for a write that starts now. */
  begin(taken: Taken[]): (error?: Error | null) => void {
    this.#newest = taken;
    return (error) => {
      // Node.js reports no error for a write that `destroy` has cancelled.
      if (error || this.#stream.destroyed) return;
      if (this.#newest === taken) this.#newest = null;
      for (const callback of taken) callback();
    };
  }

  /** Calls them once all writes that have begun are taken. */
  follow(taken: readonly Taken[]): void {
    for (const callback of taken) {
      if (this.#newest === null) callback();
      else this.#newest.push(callback);
    }
  }
}
