import { numberAfter } from './light-reader.ts';

const sequenceKey = Buffer.from('"sequence":');

/** Counts the readers that still lack each message. */
export class Tally {
  readonly #readers: number;
  readonly #left = new Map<number, number>();
  readonly #waiting = new Map<number, () => void>();
  #complete = 0;

  constructor(readers: number) {
    this.#readers = readers;
  }

  /** Returns the handler of its frames. Messages of a group arrive in order, so the last one of a frame suffices. */
  newReader(): (frame: Buffer) => void {
    let last = 0;
    return (frame) => {
      const sequence = Math.max(last, numberAfter(frame, sequenceKey));
      this.#advance(last, sequence);
      last = sequence;
    };
  }

  /** A reader that had everything up to `from` now has everything up to `to`. */
  #advance(from: number, to: number): void {
    for (let sequence = from + 1; sequence <= to; sequence++) {
      const left = (this.#left.get(sequence) ?? this.#readers) - 1;
      if (left > 0) {
        this.#left.set(sequence, left);
        continue;
      }
      this.#left.delete(sequence);
      this.#complete = Math.max(this.#complete, sequence);
      this.#waiting.get(sequence)?.();
      this.#waiting.delete(sequence);
    }
  }

  async everyone(sequence: number): Promise<void> {
    if (this.#complete >= sequence) return;
    await new Promise<void>((resolve) => this.#waiting.set(sequence, resolve));
  }
}
