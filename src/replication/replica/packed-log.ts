import { assert } from '../../base/assert.ts';
import { KIB } from '../../base/limits.ts';
import { type Entry, type EntryType, entrySize, StorageError } from '../../raft/index.ts';

const SLAB_BYTES = 256 * KIB;
/** About what one compaction frees. */
const MAX_SPARE_SLABS = 128;

interface Position {
  readonly index: number;
  readonly term: number;
}

/** Consecutive entries of one term and type. The data of entry `first + i` is `slab[offsets[i], offsets[i + 1])`. */
interface Run {
  readonly first: number;
  readonly term: number;
  readonly type: EntryType;
  readonly slab: Uint8Array;
  readonly offsets: number[];
}

/**
 * The durable entries in memory, copied into large buffers. As objects they would burden the garbage collector, and each would keep alive
 * the whole network buffer in which it arrived. Behaves like `MemoryLog`.
 *
 * Compacted slabs are used again, because only a full garbage collection would free them. So entries are returned as copies.
 */
export class PackedLog {
  #start: Position;
  #lastIndex: number;
  /** Ascending, none empty. The first may begin before the log does. */
  #runs: Run[] = [];
  #slab: Uint8Array = new Uint8Array(0);
  #usedBytes = 0;
  /** No run refers to these. */
  readonly #spare: Uint8Array[] = [];

  /** `start`: the position before the first entry. */
  constructor(start: Position) {
    this.#start = start;
    this.#lastIndex = start.index;
  }

  firstIndex(): number {
    return this.#start.index + 1;
  }

  lastIndex(): number {
    return this.#lastIndex;
  }

  /** See `Storage.term`. */
  term(index: number): number {
    if (index === this.#start.index) return this.#start.term;
    this.#checkRange(index, index + 1);
    return this.#runOf(index).term;
  }

  /** See `Storage.entries`. */
  entries(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    this.#checkRange(lo, hi);
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = lo; index < hi;) {
      const { first, term, type, slab, offsets } = this.#runOf(index);
      const start = offsets[index - first] ?? 0;
      const copy = slab.slice(start, offsets[Math.min(hi - first, offsets.length - 1)]);
      for (let at = index - first, from = 0; at + 1 < offsets.length && index < hi; at++, index++) {
        const to = (offsets[at + 1] ?? 0) - start;
        const entry = { term, index, type, data: copy.subarray(from, to) };
        from = to;
        bytes += entrySize(entry);
        if (bytes > maxBytes && index > lo) return entries;
        entries.push(entry);
      }
    }
    return entries;
  }

  /** The payload bytes of those entries of [lo, hi) that are in the log. */
  bytes(lo: number, hi: number): number {
    let bytes = 0;
    for (let at = this.#runs.length - 1, run = this.#runs[at]; run !== undefined; run = this.#runs[--at]) {
      const { first, offsets } = run;
      const from = Math.max(lo, this.firstIndex(), first) - first;
      const to = Math.min(hi - first, offsets.length - 1);
      if (from < to) bytes += (offsets[to] ?? 0) - (offsets[from] ?? 0);
      if (first <= lo) break;
    }
    return bytes;
  }

  /** Replaces all entries from the first one's index on. Skips compacted indexes. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.index <= this.#start.index) continue;
      assert(entry.index <= this.#lastIndex + 1, 'an append leaves no gap in the log');
      if (entry.index <= this.#lastIndex) this.#truncateFrom(entry.index);
      this.#push(entry);
    }
  }

  /** Removes the entries up to and including `index`. */
  compact(index: number): void {
    this.#start = { index, term: this.term(index) };
    const unused = new Set(this.#runs.map(({ slab }) => slab));
    this.#runs = this.#runs.filter(({ first, offsets }) => first + offsets.length - 2 > index);
    for (const { slab } of this.#runs) unused.delete(slab);
    unused.delete(this.#slab);
    for (const slab of unused) {
      if (slab.length === SLAB_BYTES && this.#spare.length < MAX_SPARE_SLABS) this.#spare.push(slab);
    }
  }

  /** Removes all entries: a snapshot up to `start` replaces them. */
  restart({ index, term }: Position): void {
    assert(index > this.#start.index, 'a snapshot is newer than the start of the log');
    this.#start = { index, term };
    this.#lastIndex = index;
    this.#runs = [];
  }

  #push({ index, term, type, data }: Entry): void {
    if (this.#usedBytes + data.length > this.#slab.length) {
      const spare = data.length <= SLAB_BYTES ? this.#spare.pop() : undefined;
      this.#slab = spare ?? new Uint8Array(Math.max(SLAB_BYTES, data.length));
      this.#usedBytes = 0;
    }
    const slab = this.#slab;
    const offset = this.#usedBytes;
    slab.set(data, offset);
    this.#usedBytes += data.length;
    this.#lastIndex = index;
    const run = this.#runs.at(-1);
    const continues =
      run?.slab === slab && run.term === term && run.type === type && run.offsets.at(-1) === offset;
    if (continues) run.offsets.push(this.#usedBytes);
    else this.#runs.push({ first: index, term, type, slab, offsets: [offset, this.#usedBytes] });
  }

  #truncateFrom(index: number): void {
    this.#runs = this.#runs.filter(({ first }) => first < index);
    const run = this.#runs.at(-1);
    if (run !== undefined) run.offsets.length = index - run.first + 1;
  }

  /** Searches from the end, where nearly all reads are. A log has a few hundred runs. */
  #runOf(index: number): Run {
    const last = this.#runs.at(-1);
    if (last !== undefined && last.first <= index) return last;
    const run = this.#runs.findLast(({ first }) => first <= index);
    assert(run !== undefined, 'every entry is in a run');
    return run;
  }

  #checkRange(lo: number, hi: number): void {
    if (lo <= this.#start.index) throw new StorageError('compacted', `entry ${lo} is compacted`);
    if (hi > this.#lastIndex + 1) throw new StorageError('unavailable', `entry ${hi - 1} is not in the log`);
  }
}
