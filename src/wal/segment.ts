import type { Disk, DiskFile } from '../base/disk.ts';
import { KIB, MIB } from '../base/limits.ts';

const NAME = /^\d{16}\.log$/;

export function segmentName(number: number): string {
  return `${String(number).padStart(16, '0')}.log`;
}

/** Returns the number of a segment file, or null for other files. */
export function segmentNumber(name: string): number | null {
  return NAME.test(name) ? Number(name.slice(0, 16)) : null;
}

/**
 * Zeros are written ahead of the records, so that appends change neither file size nor block map, and an fsync does
 * not wait for the file system's journal (figures in docs/decisions/log-and-disk.md).
 */
const PREALLOCATED_MIN_BYTES = 512 * KIB;
const PREALLOCATION_STEP_BYTES = 1 * MIB;
/** One write of zeros lasts for about this many appends: each has a fixed cost, and a large one delays the appends beside it. */
const APPENDS_PER_ZERO_WRITE = 32;
const ZERO_WRITE_BYTES = { min: 128 * KIB, max: 1 * MIB } as const;

const zeros = new Uint8Array(ZERO_WRITE_BYTES.max);

/** An open segment. Appends run one at a time; preallocation runs concurrently, but never in the same range. */
export class SegmentWriter {
  readonly #file: DiskFile;
  /** Preallocation stops here. */
  readonly #limit: number;
  /** The file contains zeros from the last append up to here. Preallocation writes only behind it. */
  #zeroEnd: number;
  /** The write of zeros that is in progress. */
  #zeroWrite: Promise<void> | null = null;
  #fill: Promise<void> | null = null;
  #fillError: unknown = null;

  private constructor(file: DiskFile, end: number, limit: number) {
    this.#file = file;
    this.#zeroEnd = end;
    this.#limit = limit;
  }

  /** `end`: offset after the last record, 0 for a new file. `limit`: planned size of the segment. */
  static async open(disk: Disk, path: string, end: number, limit: number): Promise<SegmentWriter> {
    return new SegmentWriter(await disk.open(path, 'through'), end, limit);
  }

  /** Resolves when the bytes are durable. */
  async append(bytes: Uint8Array, offset: number, mayBlock = false): Promise<void> {
    const end = offset + bytes.length;
    // Concurrent writes reach the file in any order, so zeros in the same range could overwrite the records.
    while (end > this.#zeroEnd && this.#zeroWrite !== null) await this.#zeroWrite;
    if (this.#fillError !== null) throw this.#fillError;
    this.#zeroEnd = Math.max(this.#zeroEnd, end);
    await this.#file.write(bytes, offset, mayBlock);
    await this.#file.sync();
    const { min, max } = ZERO_WRITE_BYTES;
    const writeBytes = Math.min(max, Math.max(min, APPENDS_PER_ZERO_WRITE * bytes.length));
    const low = Math.min(this.#limit, end + Math.max(PREALLOCATED_MIN_BYTES, 2 * writeBytes));
    if (this.#fill === null && this.#zeroEnd < low)
      this.#fill = this.#fillTo(Math.min(this.#limit, low + PREALLOCATION_STEP_BYTES), writeBytes);
  }

  async close(): Promise<void> {
    await this.#fill;
    await this.#file.close();
  }

  /** Never rejects: the next append reports the error. */
  async #fillTo(target: number, writeBytes: number): Promise<void> {
    try {
      while (this.#zeroEnd < target) {
        const from = this.#zeroEnd;
        const bytes = Math.min(writeBytes, target - from);
        this.#zeroWrite = this.#file.write(zeros.subarray(0, bytes), from);
        await this.#zeroWrite;
        this.#zeroEnd = from + bytes;
      }
    } catch (error) {
      this.#fillError = error;
    } finally {
      this.#zeroWrite = null;
      this.#fill = null;
    }
  }
}
