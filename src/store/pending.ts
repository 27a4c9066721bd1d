import { assert } from '../base/assert.ts';
import type { Changes, StreamAppend, StreamTrim } from '../base/changes.ts';
import { type RecordBuffer, RecordList } from './record-list.ts';
import type { AppliedMark } from './state-store.ts';

export interface PendingStream {
  readonly firstSequence: number;
  readonly records: RecordList;
}

/** A caller that waits until its changes are durable or their write fails. */
export interface FlushWaiter {
  resolve(): void;
  reject(error: Error): void;
}

type Entries<Value> = readonly (readonly [key: string, value: Value])[];

/** Estimated cost of a database value and of a record in a chunk, as bytes written. */
const PER_VALUE_BYTES = 512;
const PER_RECORD_BYTES = 16;
/** Estimated cost of a trim or a drop of rows, which reads what it removes. */
const RANGE_BYTES = 256 * PER_VALUE_BYTES;

/**
 * Staged changes that will be written as one batch: the newest value of each row, and all new records of each stream.
 */
export class PendingBatch {
  readonly puts = new Map<string, Uint8Array>();
  readonly deletes = new Set<string>();
  /** Prefixes of the rows to delete before `puts`. */
  readonly rowDrops = new Set<string>();
  readonly streams = new Map<string, PendingStream>();
  /** Streams to drop before `streams` are appended. */
  readonly drops = new Set<string>();
  /** First sequence to keep per stream, applied after `streams`. */
  readonly trims = new Map<string, number>();
  readonly waiters: FlushWaiter[] = [];
  readonly buffer: RecordBuffer;
  mark: AppliedMark;
  /** Whether to report the digest after this batch. */
  checkpoint = false;
  /** Accepts no more changes: the batch is being written or ends at a checkpoint. */
  closed = false;
  /** Estimated cost of the batch in bytes written; at least its memory use. */
  bytes = 0;
  /** Cached, because both the chunks and the heads are written in this order. */
  #sortedStreams: Entries<PendingStream> | null = null;

  /** `buffer` must be empty. */
  constructor(mark: AppliedMark, buffer: RecordBuffer) {
    this.mark = mark;
    this.buffer = buffer;
  }

  add(mark: AppliedMark, changes: Changes): void {
    this.mark = mark;
    for (const stream of changes.dropStreams) this.#drop(stream);
    for (const append of changes.appends) this.#append(append);
    for (const trim of changes.trims) this.#trim(trim);
    for (const prefix of changes.dropRows) this.#dropRows(prefix);
    for (const [key, value] of changes.puts) {
      this.bytes += value.length - (this.puts.get(key)?.length ?? -key.length - PER_VALUE_BYTES);
      this.deletes.delete(key);
      this.puts.set(key, value);
    }
    for (const key of changes.deletes) {
      this.puts.delete(key);
      if (this.deletes.has(key)) continue;
      this.deletes.add(key);
      this.bytes += key.length + PER_VALUE_BYTES;
    }
  }

  sortedPuts(): Entries<Uint8Array> {
    return sortedEntries(this.puts);
  }

  sortedStreams(): Entries<PendingStream> {
    assert(this.closed, 'only a closed batch is sorted');
    this.#sortedStreams ??= sortedEntries(this.streams);
    return this.#sortedStreams;
  }

  #append({ stream, sequence, record }: StreamAppend): void {
    let pending = this.streams.get(stream);
    if (pending === undefined) {
      pending = { firstSequence: sequence, records: new RecordList(this.buffer) };
      this.streams.set(stream, pending);
      this.bytes += stream.length + PER_VALUE_BYTES;
    }
    assert(
      sequence === pending.firstSequence + pending.records.length,
      'the sequences of a stream are consecutive',
    );
    pending.records.push(record);
    this.bytes += record.length + PER_RECORD_BYTES;
  }

  #trim({ stream, below }: StreamTrim): void {
    this.trims.set(stream, Math.max(below, this.trims.get(stream) ?? 0));
    this.bytes += RANGE_BYTES;
  }

  #dropRows(prefix: string): void {
    for (const key of this.puts.keys()) if (key.startsWith(prefix)) this.puts.delete(key);
    this.rowDrops.add(prefix);
    this.bytes += RANGE_BYTES;
  }

  #drop(stream: string): void {
    this.drops.add(stream);
    this.trims.delete(stream);
    this.streams.delete(stream);
    this.bytes += stream.length + PER_VALUE_BYTES;
  }
}

/** `level` and the indexes in memory insert sorted keys faster. Sorting the keys, not the entries, avoids a comparison function. */
function sortedEntries<Value>(map: ReadonlyMap<string, Value>): Entries<Value> {
  return [...map.keys()].sort().map((key) => [key, map.get(key) as Value]);
}
