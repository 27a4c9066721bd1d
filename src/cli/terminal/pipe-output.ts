/** Standard output that may be slow or closed early, as by `head`. */
import type { CodedError } from '../../base/errors.ts';
import { isReaderGone, writeStandardOutput } from '../program/standard-output.ts';

export class PipeOutput {
  #error: CodedError | null = null;
  #onGone = (): void => undefined;
  readonly gone = new Promise<void>((resolve) => {
    this.#onGone = resolve;
  });

  get isGone(): boolean {
    return this.#error !== null;
  }

  /** Null if everything was written, or the reader has left. */
  get failure(): CodedError | null {
    return isReaderGone(this.#error?.cause) ? null : this.#error;
  }

  async show(lines: readonly string[]): Promise<void> {
    if (this.isGone) return;
    await writeStandardOutput(lines.map((line) => `${line}\n`).join('')).catch((error: CodedError) => {
      this.#error ??= error;
      process.stdin.destroy();
      this.#onGone();
    });
  }

  /** Ends when nobody reads the output any more. */
  async *input(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of process.stdin) yield chunk;
    } catch (error) {
      if (!this.isGone) throw error;
    }
  }
}
