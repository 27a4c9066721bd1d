import type { Writable } from 'node:stream';
import { MIB } from './limits.ts';

const maxQueuedChars = 1 * MIB;

/**
 * Writes lines to an output that may be full, closed or unread, and drops them instead of waiting or throwing. A stalled log collector would
 * otherwise stop all nodes at once. Node.js still waits for a terminal, and for a file on a disk that hangs.
 */
export class LossyOutput {
  readonly #stream: Writable;
  readonly #onLoss: (lines: number) => void;
  #lost = 0;
  /** A full disk may have taken only the beginning of a line. */
  #needsLineEnd = false;

  /** `onLoss` is called once the output works again. */
  constructor(stream: Writable, onLoss: (lines: number) => void) {
    this.#stream = stream;
    this.#onLoss = onLoss;
    // The callback of the write gets the error too.
    stream.on('error', () => undefined);
  }

  write(line: string): void {
    if (this.#stream.writableLength > maxQueuedChars) this.#lost++;
    else {
      this.#stream.write(this.#needsLineEnd ? `\n${line}` : line, this.#written);
      this.#needsLineEnd = false;
    }
  }

  readonly #written = (error?: Error | null): void => {
    if (error) {
      this.#lost++;
      this.#needsLineEnd = true;
      return;
    }
    if (this.#lost === 0 || this.#stream.writableLength > 0) return;
    const lost = this.#lost;
    this.#lost = 0;
    this.#onLoss(lost);
  };
}
