import type { Disk } from '../base/disk.ts';
import { MIB } from '../base/limits.ts';
import type { Database } from './database.ts';
import { STREAM_RANGE } from './keys.ts';

/** Keys are judged in ranges of at least this size on the disk. */
const RANGE_BYTES = 8 * MIB;
/** A range is compacted if it exceeds its uncompressed content by this much. */
const MIN_WASTE_BYTES = 1 * MIB;
/** A compaction writes new tables before it removes old ones, and `level` takes no more writes if it fails. */
const MIN_FREE_BYTES = 96 * MIB;

/**
 * Frees the space of removed records during one pass of the scrub. `level` compacts only as far as new writes push it, so a quiet chat
 * would keep that space for a long time.
 */
export class Reclaimer {
  readonly #disk: Pick<Disk, 'space'>;
  #from: string = STREAM_RANGE.gte;
  #liveBytes = 0;

  constructor(disk: Pick<Disk, 'space'>) {
    this.#disk = disk;
  }

  /** The scrub has read all chunks below `key`, and `bytes` of them since the last call. */
  async passed(database: Database, key: string, bytes: number): Promise<void> {
    if (database.approximateSize === undefined) return;
    this.#liveBytes += bytes;
    const storedBytes = await database.approximateSize(this.#from, key);
    if (storedBytes < RANGE_BYTES && key !== STREAM_RANGE.lt) return;
    if (storedBytes >= this.#liveBytes + MIN_WASTE_BYTES && (await this.#hasSpace()))
      await database.compactRange?.(this.#from, key);
    this.#from = key;
    this.#liveBytes = 0;
  }

  #hasSpace(): Promise<boolean> {
    return this.#disk.space().then(
      ({ freeBytes }) => freeBytes >= MIN_FREE_BYTES,
      () => false,
    );
  }
}
