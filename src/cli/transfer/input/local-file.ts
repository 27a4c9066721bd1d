import { createReadStream } from 'node:fs';

type Bytes = AsyncIterable<Uint8Array>;

/** Bytes of a file of this machine. A class, since closures would take three times the memory: Slack writes a file for each channel and day. */
export class LocalFile {
  readonly path: string;
  readonly modifiedMs: number;
  readonly #source: string;
  readonly #start: number;
  readonly #end: number | null;

  /** `end`: the first byte of `source` that is not part of it; null: none. */
  constructor(path: string, modifiedMs: number, source: string, start = 0, end: number | null = null) {
    // A copy, since V8 keeps a joined string as a tree of its parts.
    this.path = structuredClone(path);
    this.modifiedMs = modifiedMs;
    this.#source = source === path ? this.path : source;
    this.#start = start;
    this.#end = end;
  }

  async *read(): Bytes {
    if (this.#end === null) yield* createReadStream(this.#source);
    else if (this.#end > this.#start)
      yield* createReadStream(this.#source, { start: this.#start, end: this.#end - 1 });
  }
}
