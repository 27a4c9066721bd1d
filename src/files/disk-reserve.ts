import type { Clock } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import { lacksInodes } from '../base/inodes.ts';

/** How long a measurement is reused. */
const maxAgeMs = 500;
/** On a small file system, at most this fraction is reserved. */
const maxReserveFraction = 1 / 4;

/** Keeps disk space free for the log and the state, which are more important than files. */
export class DiskReserve {
  readonly #disk: Pick<Disk, 'space'>;
  readonly #clock: Clock;
  readonly #reserveBytes: number;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #hasFreeSpace = true;

  constructor(disk: Pick<Disk, 'space'>, clock: Clock, reserveBytes: number) {
    this.#disk = disk;
    this.#clock = clock;
    this.#reserveBytes = reserveBytes;
  }

  /** If free space is unknown, assumes enough: a full disk shows when a write fails. */
  async hasFreeSpace(): Promise<boolean> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#checkedMs <= maxAgeMs) return this.#hasFreeSpace;
    this.#checkedMs = nowMs;
    this.#hasFreeSpace = await this.#disk.space().then(
      (space) =>
        space.freeBytes >= Math.min(this.#reserveBytes, space.totalBytes * maxReserveFraction) &&
        !lacksInodes(space, 'files'),
      () => true,
    );
    return this.#hasFreeSpace;
  }
}
