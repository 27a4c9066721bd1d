/**
 * An external merge sort, which writes and reads each text once. An index of SQLite that exceeds its cache
 * costs a page read and a page write for each row.
 */
import { appendFileSync, closeSync, openSync, readSync } from 'node:fs';
import { assert } from '../../../base/assert.ts';
import { KIB, MIB } from '../../../base/limits.ts';
import { MinHeap } from '../../../base/min-heap.ts';
import { scratchError } from '../input/scratch-error.ts';

/** A record: key and position as doubles, its own length in four bytes, the text in UTF-8. */
const offsets = { position: 8, length: 16, text: 20 } as const;
/** For each run during the merge: 2 MiB for a GiB of texts. */
const windowBytes = 4 * KIB;
const recordsPerWrite = 256;

export class DiskSorter {
  readonly #path: string;
  readonly #runBytes: number;
  /** Where each sorted run ends in the file. */
  readonly #runEnds: number[] = [];
  /** The records that are not written yet. */
  #buffer = Buffer.alloc(0);
  #records: { readonly key: number; readonly start: number; readonly end: number }[] = [];
  #size = 0;

  /** The file must not exist, and the caller removes it. */
  constructor(path: string, runBytes = 2 * MIB) {
    this.#path = path;
    this.#runBytes = runBytes;
  }

  get size(): number {
    return this.#size;
  }

  /** The text must not hold half a character. Throws CodedError USAGE when the disk is full, as `finish` does. */
  add(key: number, text: string): void {
    const length = offsets.text + Buffer.byteLength(text);
    if (this.#usedBytes + length > this.#buffer.length) this.#writeRun();
    if (length > this.#buffer.length) this.#buffer = Buffer.allocUnsafe(Math.max(length, this.#runBytes));
    const start = this.#usedBytes;
    this.#buffer.writeDoubleLE(key, start);
    this.#buffer.writeDoubleLE(this.#size++, start + offsets.position);
    this.#buffer.writeUInt32LE(length, start + offsets.length);
    this.#buffer.write(text, start + offsets.text);
    this.#records.push({ key, start, end: start + length });
  }

  /** Call it after the last `add`. */
  finish(): void {
    this.#writeRun();
    this.#buffer = Buffer.alloc(0);
  }

  /** By key, then by position: the number of texts that were added before. */
  *sorted(): Generator<{ readonly position: number; readonly text: string }> {
    assert(this.#records.length === 0, 'the sorter is finished');
    if (this.#size === 0) return;
    const descriptor = openSync(this.#path, 'r');
    try {
      const runs = new MinHeap<Run>((a, b) => a.key - b.key || a.position - b.position);
      for (const [at, end] of this.#runEnds.entries())
        runs.push(new Run(descriptor, this.#runEnds[at - 1] ?? 0, end));
      for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
        yield { position: run.position, text: run.text() };
        if (run.advance()) runs.push(run);
      }
    } finally {
      closeSync(descriptor);
    }
  }

  get #usedBytes(): number {
    return this.#records.at(-1)?.end ?? 0;
  }

  #writeRun(): void {
    if (this.#records.length === 0) return;
    this.#runEnds.push((this.#runEnds.at(-1) ?? 0) + this.#usedBytes);
    const records = this.#records.sort((a, b) => a.key - b.key);
    this.#records = [];
    try {
      for (let at = 0; at < records.length; at += recordsPerWrite) {
        const pieces = records
          .slice(at, at + recordsPerWrite)
          .map(({ start, end }) => this.#buffer.subarray(start, end));
        appendFileSync(this.#path, Buffer.concat(pieces));
      }
    } catch (error) {
      throw scratchError(this.#path, error);
    }
  }
}

/** A cursor in a run, which has at least one record. */
class Run {
  key = 0;
  position = 0;
  readonly #descriptor: number;
  readonly #end: number;
  /** Of the current record. */
  #start: number;
  #length = 0;
  readonly #window = Buffer.allocUnsafe(windowBytes);
  #windowStart = Number.NEGATIVE_INFINITY;

  constructor(descriptor: number, start: number, end: number) {
    this.#descriptor = descriptor;
    this.#start = start;
    this.#end = end;
    this.advance();
  }

  /** False after the last record. */
  advance(): boolean {
    this.#start += this.#length;
    if (this.#start === this.#end) return false;
    const at = this.#load(offsets.text);
    this.key = this.#window.readDoubleLE(at);
    this.position = this.#window.readDoubleLE(at + offsets.position);
    this.#length = this.#window.readUInt32LE(at + offsets.length);
    return true;
  }

  text(): string {
    if (this.#length > windowBytes)
      return this.#fill(Buffer.allocUnsafe(this.#length)).toString('utf8', offsets.text);
    const at = this.#load(this.#length);
    return this.#window.toString('utf8', at + offsets.text, at + this.#length);
  }

  /** Brings the first bytes of the record into the window, and returns where they are. */
  #load(bytes: number): number {
    if (this.#start + bytes > this.#windowStart + windowBytes) {
      this.#fill(this.#window);
      this.#windowStart = this.#start;
    }
    return this.#start - this.#windowStart;
  }

  #fill(buffer: Buffer): Buffer {
    const wanted = Math.min(buffer.length, this.#end - this.#start);
    for (let filled = 0; filled < wanted;) {
      const count = readSync(this.#descriptor, buffer, filled, wanted - filled, this.#start + filled);
      assert(count > 0, 'the temporary file is whole');
      filled += count;
    }
    return buffer;
  }
}
