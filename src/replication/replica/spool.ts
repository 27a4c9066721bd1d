import { assert } from '../../base/assert.ts';
import { crc32c } from '../../base/crc.ts';
import type { Disk } from '../../base/disk.ts';
import { MIB } from '../../base/limits.ts';
import { type Entry, entrySize, type Storage } from '../../raft/index.ts';
import { ByteReader } from '../formats/bytes.ts';
import { encodeEntries, readEntries } from '../formats/message-codec.ts';

export const SPOOL_DIRECTORY = 'spool';
const FILE_BYTES = 1 * MIB;
/** Fewer than the four threads in the pool of Node.js, which also writes the log. */
const FILES_AT_ONCE = 3;

export type SpoolDisk = Pick<Disk, 'makeDirectory' | 'open' | 'read' | 'remove'>;
export type SpoolSource = Pick<Storage, 'entries' | 'term' | 'firstIndex'>;

/** Consecutive entries of one term. */
interface SpoolFile {
  readonly path: string;
  readonly first: number;
  readonly last: number;
  readonly term: number;
  readonly termBefore: number;
  readonly bytes: number;
  readonly checksum: number;
  /** Empty while they are read, null if nobody has asked for them. */
  entries: readonly Entry[] | null;
}

/**
 * Compacted entries in temporary files. They are not synced, and the next start removes them. Losing them costs a peer a snapshot.
 *
 * Invariant: the files have no gap between them.
 */
export class Spool {
  readonly #disk: SpoolDisk;
  readonly #failed: (error: unknown) => void;
  readonly #files: SpoolFile[] = [];
  #bytes = 0;
  #created = 0;
  /** Resolves when the files of an earlier process are removed. */
  readonly #cleared: Promise<void>;
  #removals: Promise<void>;

  constructor(disk: SpoolDisk, failed: (error: unknown) => void) {
    this.#disk = disk;
    this.#failed = failed;
    this.#cleared = disk.remove(SPOOL_DIRECTORY).catch(failed);
    this.#removals = this.#cleared;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get files(): number {
    return this.#files.length;
  }

  /** The first index of the spool together with a log that begins at `logFirst`. */
  firstIndex(logFirst: number): number {
    const reachesLog = (this.#files.at(-1)?.last ?? 0) + 1 >= logFirst;
    return reachesLog ? Math.min(logFirst, this.#files[0]?.first ?? logFirst) : logFirst;
  }

  /** See `Storage.term`. */
  term(index: number): number {
    const file = this.#files.find(({ last }) => last >= index);
    assert(file !== undefined && index + 1 >= file.first, 'the spool has the term');
    return index < file.first ? file.termBefore : file.term;
  }

  /** See `Storage.entries`. Empty until their file has been read. */
  entries(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    const at = this.#files.findIndex(({ last }) => last >= lo);
    const file = this.#files[at];
    assert(file !== undefined && lo >= file.first, 'the spool has the entry');
    for (const next of this.#files.slice(at, at + FILES_AT_ONCE)) {
      if (next.entries === null) void this.#read(next);
    }
    let bytes = 0;
    const entries = (file.entries ?? []).slice(lo - file.first, hi - file.first).filter((entry) => {
      bytes += entrySize(entry);
      return bytes <= maxBytes || entry.index === lo;
    });
    if (lo + entries.length > file.last) file.entries = null;
    return entries;
  }

  /** Copies the committed entries [lo, hi) while `isWanted`. Never rejects: a failure empties the spool. */
  async append(log: SpoolSource, lo: number, hi: number, isWanted: () => boolean): Promise<void> {
    try {
      await this.#cleared;
      await this.#disk.makeDirectory(SPOOL_DIRECTORY);
      // A snapshot may replace the log meanwhile.
      for (let next = lo; next < hi && next >= log.firstIndex() && isWanted();) {
        next = await this.#appendSome(log, next, hi);
      }
    } catch (error) {
      this.release(Number.POSITIVE_INFINITY);
      this.#failed(error);
    }
  }

  /** Removes the files without entries after `index`. */
  release(index: number): void {
    const kept = this.#files.findIndex(({ last }) => last > index);
    for (const { path, bytes } of this.#files.splice(0, kept === -1 ? this.#files.length : kept)) {
      this.#bytes -= bytes;
      this.#removals = this.#removals.then(() => this.#disk.remove(path)).catch(this.#failed);
    }
  }

  /** Removes all files. No append may be running. */
  close(): Promise<void> {
    this.release(Number.POSITIVE_INFINITY);
    return this.#removals;
  }

  /** Returns the index after the written entries. */
  async #appendSome(log: SpoolSource, lo: number, hi: number): Promise<number> {
    const files: SpoolFile[] = [];
    const writes: Promise<void>[] = [];
    let next = lo;
    while (next < hi && files.length < FILES_AT_ONCE) {
      const { file, content } = pack(`${SPOOL_DIRECTORY}/${this.#created++}`, log, next, hi);
      files.push(file);
      writes.push(this.#write(file.path, content));
      next = file.last + 1;
    }
    const results = await Promise.allSettled(writes);
    if (this.#files.at(-1)?.last !== lo - 1) this.release(Number.POSITIVE_INFINITY);
    // Also after a failure, so that they are removed.
    this.#files.push(...files);
    for (const { bytes } of files) this.#bytes += bytes;
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    return next;
  }

  async #write(path: string, content: Uint8Array): Promise<void> {
    const file = await this.#disk.open(path);
    try {
      await file.write(content, 0);
    } finally {
      await file.close();
    }
  }

  async #read(file: SpoolFile): Promise<void> {
    file.entries = [];
    try {
      const content = await this.#disk.read(file.path);
      if (content?.length !== file.bytes || crc32c(content) !== file.checksum)
        throw new Error(`${file.path} is missing or damaged`);
      file.entries = readEntries(new ByteReader(content));
    } catch (error) {
      // It may have been released meanwhile.
      if (!this.#files.includes(file)) return;
      this.release(file.last);
      this.#failed(error);
    }
  }
}

function pack(path: string, log: SpoolSource, first: number, hi: number) {
  const [termBefore, term] = [log.term(first - 1), log.term(first)];
  const entries = log.entries(first, hi, FILE_BYTES).filter((entry) => entry.term === term);
  const content = encodeEntries(entries);
  const [last, bytes, checksum] = [first + entries.length - 1, content.length, crc32c(content)];
  const file: SpoolFile = { path, first, last, term, termBefore, bytes, checksum, entries: null };
  return { file, content };
}
