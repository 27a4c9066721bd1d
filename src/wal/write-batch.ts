import { assert } from '../base/assert.ts';
import type { Entry, HardState } from '../raft/types.ts';
import type { LogWrite } from './log-store.ts';
import {
  ENTRY_BYTES,
  HARD_STATE_BYTES,
  putEntry,
  putHardState,
  putSegment,
  putStart,
  SEGMENT_BYTES,
  type SegmentHeader,
  START_BYTES,
  type StartRecord,
} from './payload.ts';
import { RECORD_HEADER_BYTES, RECORD_PAYLOAD_BYTES, recordTypes, sealRecord } from './record.ts';

/** A caller that waits until its batch is durable or the log has failed. */
export interface Waiter {
  resolve(): void;
  reject(error: Error): void;
}

export interface BatchPosition {
  readonly segment: number;
  /** Offset in the segment file; 0 starts a new segment. */
  readonly offset: number;
  /** CRC of the previous record. */
  readonly chain: number;
}

/**
 * The records of one write and one fsync. Records are encoded while the previous batch is being synced. The buffer is
 * reused.
 */
export class WriteBatch {
  readonly position: BatchPosition;
  readonly waiters: Waiter[] = [];
  /** No more records can be added: the batch is full or being written. */
  closed = false;
  /** See `DiskFile.write`. */
  mayBlock = false;
  /** Written whole or not at all. Only for the first batch of a segment. */
  isAtomic = false;
  #bytes: Uint8Array;
  #view: DataView;
  #length = 0;
  #chain: number;

  constructor(position: BatchPosition, buffer: Uint8Array) {
    this.position = position;
    this.#chain = position.chain;
    this.#bytes = buffer;
    this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
  }

  /** CRC of the last record. */
  get chain(): number {
    return this.#chain;
  }

  get length(): number {
    return this.#length;
  }

  get content(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** The whole buffer, for reuse. */
  get buffer(): Uint8Array {
    return this.#bytes;
  }

  addSegment(head: SegmentHeader): void {
    const at = this.#reserve(SEGMENT_BYTES);
    this.#add(recordTypes.segment, putSegment(this.#view, at, head));
  }

  addStart(start: StartRecord): void {
    const at = this.#reserve(START_BYTES + start.data.length);
    this.#add(recordTypes.start, putStart(this.#view, this.#bytes, at, start));
  }

  addHardState(state: HardState): void {
    const at = this.#reserve(HARD_STATE_BYTES);
    this.#add(recordTypes.hardState, putHardState(this.#view, at, state));
  }

  /**
   * A crash can end the log after any record. So the hard state precedes its entries, which depend on its term and commit index. But a
   * commit index must not cover entries that are about to be replaced: it follows the first new entry, which removes them.
   */
  addWrite({ hardState, entries }: LogWrite, lastIndex: number): void {
    const first = entries[0];
    const coversReplaced =
      hardState !== null && first !== undefined && first.index <= Math.min(lastIndex, hardState.commit);
    if (coversReplaced) {
      this.addHardState({ ...hardState, commit: first.index - 1 });
      this.#addEntry(first);
    }
    if (hardState !== null) this.addHardState(hardState);
    for (const entry of coversReplaced ? entries.slice(1) : entries) this.#addEntry(entry);
  }

  #addEntry(entry: Entry): void {
    const at = this.#reserve(ENTRY_BYTES + entry.data.length);
    this.#add(recordTypes.entry, putEntry(this.#view, this.#bytes, at, entry));
  }

  /** Reserves space for a record and returns the offset of its payload. */
  #reserve(payloadBytes: number): number {
    assert(payloadBytes <= RECORD_PAYLOAD_BYTES, 'a log record is within its bound');
    const at = this.#length + RECORD_HEADER_BYTES;
    const needed = at + payloadBytes;
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
      grown.set(this.content);
      this.#bytes = grown;
      this.#view = new DataView(grown.buffer);
    }
    return at;
  }

  #add(type: number, end: number): void {
    this.#chain = sealRecord(this.#view, this.#length, end, {
      chain: this.#chain,
      batch: this.position.offset,
      type,
    });
    this.#length = end;
  }
}
