/**
 * Records that wait for their batch. They lie in one buffer, in the layout of a chunk: as objects, they would live long enough to be copied
 * by the garbage collector, and only a full collection would free them.
 */
import { crc32cOfView } from '../base/crc.ts';
import { MIB } from '../base/limits.ts';
import { CHUNK_BYTES, CHUNK_RECORDS, COUNT_BYTES, LENGTH_BYTES } from './chunk.ts';
import type { Operation } from './database.ts';
import { chunkKey } from './keys.ts';
import { wrapValue } from './value.ts';

/** Shared by the streams of a batch. */
export class RecordBuffer {
  bytes = new Uint8Array(0);
  view = new DataView(this.bytes.buffer);
  #used = 0;

  /** Returns the position of the record's length. */
  add(record: Uint8Array): number {
    const position = this.#used;
    this.#used += LENGTH_BYTES + record.length;
    if (this.#used > this.bytes.length) {
      const grown = new Uint8Array(2 * this.#used);
      grown.set(this.bytes);
      this.bytes = grown;
      this.view = new DataView(grown.buffer);
    }
    this.view.setUint32(position, record.length, true);
    this.bytes.set(record, position + LENGTH_BYTES);
    return position;
  }

  endOf(position: number): number {
    return position + LENGTH_BYTES + this.view.getUint32(position, true);
  }

  clear(): void {
    this.#used = 0;
  }
}

/** One batch is filled while another is written. */
const MAX_SPARE_BUFFERS = 2;
const MAX_SPARE_BYTES = 4 * MIB;

/** Hands out the buffers of written batches again. */
export class RecordBuffers {
  readonly #spare: RecordBuffer[] = [];

  take(): RecordBuffer {
    return this.#spare.pop() ?? new RecordBuffer();
  }

  /** The buffer's lists must not be used any more. */
  release(buffer: RecordBuffer): void {
    if (this.#spare.length === MAX_SPARE_BUFFERS || buffer.bytes.length > MAX_SPARE_BYTES) return;
    buffer.clear();
    this.#spare.push(buffer);
  }
}

/** Holds the content of one chunk until it is wrapped. */
let scratch = Buffer.alloc(0);

/** Consecutive records of one stream. Nothing that it returns refers to the buffer. */
export class RecordList {
  readonly #buffer: RecordBuffer;
  readonly #positions: number[] = [];

  constructor(buffer = new RecordBuffer()) {
    this.#buffer = buffer;
  }

  static of(records: readonly Uint8Array[]): RecordList {
    const list = new RecordList();
    for (const record of records) list.push(record);
    return list;
  }

  get length(): number {
    return this.#positions.length;
  }

  push(record: Uint8Array): void {
    this.#positions.push(this.#buffer.add(record));
  }

  slice(from: number, to: number): Uint8Array[] {
    const buffer = this.#buffer;
    return this.#positions
      .slice(from, to)
      .map((at) => buffer.bytes.slice(at + LENGTH_BYTES, buffer.endOf(at)));
  }

  /** Extends the checksum of a stream by all records, as `chainRecord` does for one. */
  extendChain(before: number): number {
    const { view } = this.#buffer;
    let chain = before;
    for (const position of this.#positions) {
      const length = view.getUint32(position, true);
      const start = position + LENGTH_BYTES;
      chain = crc32cOfView(view, chain ^ length, start, start + length);
    }
    return chain;
  }

  /** Writes the records without compression. `firstSequence`: of the list's first record. */
  chunks(stream: string, firstSequence: number): Operation[] {
    return Array.from(this.contents(stream, firstSequence), ({ key, content }) => ({
      type: 'put',
      key,
      value: wrapValue(key, content),
    }));
  }

  /** The chunks of all but the first `skipped` records. The next one, of any list, overwrites `content`. */
  *contents(
    stream: string,
    firstSequence: number,
    skipped = 0,
  ): Generator<{ readonly key: string; readonly content: Buffer }> {
    for (let from = skipped; from < this.length;) {
      const { to, bytes } = this.#chunkFrom(from);
      yield { key: chunkKey(stream, firstSequence + from), content: this.#encode(from, to, bytes) };
      from = to;
    }
  }

  /** The records that fit into one chunk; at least one. */
  #chunkFrom(from: number): { readonly to: number; readonly bytes: number } {
    let [to, bytes] = [from, 0];
    for (const position of this.#positions.slice(from, from + CHUNK_RECORDS)) {
      const more = this.#buffer.endOf(position) - position;
      if (bytes + more > CHUNK_BYTES && to > from) break;
      bytes += more;
      to++;
    }
    return { to, bytes };
  }

  /** Copies adjacent records at once. */
  #encode(from: number, to: number, bytes: number): Buffer {
    const buffer = this.#buffer;
    if (scratch.length < COUNT_BYTES + bytes) scratch = Buffer.allocUnsafeSlow(2 * (COUNT_BYTES + bytes));
    let at = scratch.writeUInt32LE(to - from);
    for (let next = from; next < to;) {
      const start = this.#positions[next] as number;
      let end = start;
      for (; next < to && this.#positions[next] === end; next++) end = buffer.endOf(end);
      scratch.set(buffer.bytes.subarray(start, end), at);
      at += end - start;
    }
    return scratch.subarray(0, at);
  }
}
