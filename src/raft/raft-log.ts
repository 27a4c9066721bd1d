import { assert } from '../base/assert.ts';
import { entriesSize, entrySize, NO_ENTRIES } from './entries.ts';
import { type Entry, type RaftLogger, type Snapshot, type Storage, StorageError } from './types.ts';
import { Unstable } from './unstable.ts';

/**
 * The complete log: `Storage` (durable) followed by `Unstable` (not yet durable).
 *
 * Invariants: applied ≤ applying ≤ committed ≤ lastIndex. Committed entries are durable on a majority and never
 * change; `applying` is the last entry handed to the driver, `applied` the last one it executed.
 */
export class RaftLog {
  committed: number;
  applying: number;
  applied: number;
  readonly unstable: Unstable;
  readonly #storage: Storage;
  readonly #logger: RaftLogger;
  readonly #maxApplyingBytes: number;
  /** Bytes handed out and not yet applied. At the limit, nothing more is handed out. */
  #applyingBytes = 0;
  #applyingPaused = false;

  constructor(storage: Storage, logger: RaftLogger, maxApplyingBytes: number) {
    const beforeFirst = storage.firstIndex() - 1;
    this.#storage = storage;
    this.#logger = logger;
    this.#maxApplyingBytes = maxApplyingBytes;
    this.unstable = new Unstable(storage.lastIndex() + 1, logger);
    this.committed = beforeFirst;
    this.applying = beforeFirst;
    this.applied = beforeFirst;
  }

  describe(): string {
    const { unstable } = this;
    return (
      `committed=${this.committed}, applied=${this.applied}, applying=${this.applying}, ` +
      `unstable.offset=${unstable.offset}, unstable.offsetInProgress=${unstable.offsetInProgress}, ` +
      `len(unstable.Entries)=${unstable.length}`
    );
  }

  firstIndex(): number {
    const { snapshot } = this.unstable;
    return snapshot === null ? this.#storage.firstIndex() : snapshot.meta.index + 1;
  }

  lastIndex(): number {
    return this.unstable.lastIndex() ?? this.#storage.lastIndex();
  }

  lastTerm(): number {
    const term = this.term(this.lastIndex());
    assert(term !== null, 'the term of the last entry is known');
    return term;
  }

  /** Returns null if the entry is compacted or not yet in the log. */
  term(index: number): number | null {
    const unstableTerm = this.unstable.term(index);
    if (unstableTerm !== null) return unstableTerm;
    if (index + 1 < this.firstIndex() || index > this.lastIndex()) return null;
    return this.#storage.term(index);
  }

  matches(index: number, term: number): boolean {
    return this.term(index) === term;
  }

  /** Whether a log that ends at (index, term) is at least as up to date as this one (thesis §3.6.1). */
  isUpToDate(index: number, term: number): boolean {
    const lastTerm = this.lastTerm();
    return term > lastTerm || (term === lastTerm && index >= this.lastIndex());
  }

  /**
   * Appends a leader's entries after (prevIndex, prevTerm). Returns the last index that matches the leader's log, or
   * null if the previous entry does not match. Matching entries are skipped, not truncated: a delayed append must not
   * remove acknowledged entries (thesis §3.5).
   */
  maybeAppend(prevIndex: number, prevTerm: number, entries: readonly Entry[], commit: number): number | null {
    if (!this.matches(prevIndex, prevTerm)) return null;
    const lastMatching = prevIndex + entries.length;
    const position = this.#firstNew(entries);
    if (position < entries.length) this.append(entries, position);
    this.commitTo(Math.min(commit, lastMatching));
    return lastMatching;
  }

  /** Position of the first entry that differs from the log; `entries.length` if none does. */
  #firstNew(entries: readonly Entry[]): number {
    for (let position = 0; position < entries.length; position++) {
      const entry = entries[position];
      if (entry === undefined || this.matches(entry.index, entry.term)) continue;
      if (entry.index <= this.lastIndex()) {
        this.#logger.info(
          `found conflict at index ${entry.index} [existing term: ${this.term(entry.index) ?? 0}, ` +
            `conflicting term: ${entry.term}]`,
        );
      }
      return position;
    }
    return entries.length;
  }

  /** Appends `entries[from…]`, replacing everything from the first one's index on. */
  append(entries: readonly Entry[], from = 0): void {
    const first = entries[from];
    if (first === undefined) return;
    assert(first.index > this.committed, 'a committed entry is never replaced');
    this.unstable.truncateAndAppend(entries, from);
  }

  /**
   * Returns the highest index ≤ `index` whose term is ≤ `term`, and its term. This skips whole terms when two logs
   * conflict (thesis §3.5). Terms never decrease within a log, so binary search works. Term 0 means that the entry is
   * compacted.
   */
  findConflictByTerm(index: number, term: number): { readonly index: number; readonly term: number } {
    const oldest = this.firstIndex() - 1;
    if (index > this.lastIndex() || index < oldest) return { index, term: 0 };
    let low = oldest;
    let high = index;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.term(middle) ?? 0) <= term) low = middle;
      else high = middle - 1;
    }
    const found = this.term(low) ?? 0;
    if (found <= term) return { index: low, term: found };
    // The start of the log is already newer. Earlier entries are unknown, but index 0 matches in every log.
    return oldest > 0 ? { index: oldest - 1, term: 0 } : { index: 0, term: 0 };
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    assert(
      index <= this.lastIndex(),
      'the commit index lies within the log (it was truncated, damaged or lost)',
    );
    this.committed = index;
  }

  /** A leader commits by counting only entries of its own term (thesis §3.6.2). */
  maybeCommit(index: number, term: number): boolean {
    if (term === 0 || index <= this.committed || !this.matches(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  /** Returns the entries from `lo` on, limited to `maxBytes`, or null if they are compacted. */
  entriesFrom(lo: number, maxBytes: number): readonly Entry[] | null {
    if (lo > this.lastIndex()) return NO_ENTRIES;
    if (lo < this.firstIndex()) return null;
    return this.slice(lo, this.lastIndex() + 1, maxBytes);
  }

  /** Returns entries [lo, hi), limited to `maxBytes` but at least one. */
  slice(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    assert(lo >= this.firstIndex() && hi <= this.lastIndex() + 1, 'a slice lies within the log');
    if (lo >= hi) return NO_ENTRIES;
    const { offset } = this.unstable;
    if (lo >= offset) return this.unstable.slice(lo, hi, maxBytes);
    const cut = Math.min(hi, offset);
    const stable = this.#storage.entries(lo, cut, maxBytes);
    if (hi <= offset || stable.length < cut - lo) return stable;
    const remainingBytes = maxBytes - (maxBytes === Number.POSITIVE_INFINITY ? 0 : entriesSize(stable));
    if (remainingBytes <= 0) return stable;
    const rest = this.unstable.slice(offset, hi, remainingBytes);
    const only = rest[0];
    if (rest.length === 1 && only !== undefined && entrySize(only) > remainingBytes) return stable;
    return stable.concat(rest);
  }

  nextUnstableEntries(): readonly Entry[] {
    return this.unstable.nextEntries();
  }

  hasNextCommitted(allowUnstable: boolean): boolean {
    // Entries after a snapshot can be applied only when the snapshot is.
    if (this.#applyingPaused || this.unstable.snapshot !== null) return false;
    return this.applying < this.#maxAppliable(allowUnstable);
  }

  /** Returns committed entries that were not handed out yet. With asynchronous writes, only durable ones. */
  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return NO_ENTRIES;
    const remainingBytes = this.#maxApplyingBytes - this.#applyingBytes;
    assert(remainingBytes > 0, 'entries are handed out only below the size limit');
    return this.slice(this.applying + 1, this.#maxAppliable(allowUnstable) + 1, remainingBytes);
  }

  acceptApplying(index: number, bytes: number, allowUnstable: boolean): void {
    assert(index <= this.committed, 'only committed entries are applied');
    this.applying = index;
    this.#applyingBytes += bytes;
    // Also pause if the size limit held back an entry: it is handed out after an acknowledgement.
    this.#applyingPaused =
      this.#applyingBytes >= this.#maxApplyingBytes || index < this.#maxAppliable(allowUnstable);
  }

  appliedTo(index: number, bytes: number): void {
    assert(
      index <= this.committed && index >= this.applied,
      'the applied index grows up to the commit index',
    );
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#applyingPaused = this.#applyingBytes >= this.#maxApplyingBytes;
  }

  #maxAppliable(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  /** Returns the newest snapshot, or null if none is available at the moment. */
  snapshot(): Snapshot | null {
    if (this.unstable.snapshot !== null) return this.unstable.snapshot;
    try {
      return this.#storage.snapshot();
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'snapshot-temporarily-unavailable') return null;
      throw error;
    }
  }

  restore(snapshot: Snapshot): void {
    this.#logger.info(
      `log [${this.describe()}] starts to restore snapshot [index: ${snapshot.meta.index}, term: ${snapshot.meta.term}]`,
    );
    this.committed = snapshot.meta.index;
    this.unstable.restore(snapshot);
  }

  /** Whether a committed configuration change is not applied yet, so this node may not know its quorum. */
  hasUnappliedConfChange(): boolean {
    // A driver that applies a batch in parts may compact the first ones before it acknowledges the batch.
    let lo = Math.max(this.applied + 1, this.firstIndex());
    while (lo <= this.committed) {
      const page = this.slice(lo, this.committed + 1, SCAN_PAGE_BYTES);
      if (page.some((entry) => entry.type !== 'normal')) return true;
      lo += page.length;
    }
    return false;
  }
}

/** Limits the memory used by a scan. */
const SCAN_PAGE_BYTES = 1024 * 1024;
