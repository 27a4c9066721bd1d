import type { Clock } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import { CodedError } from '../base/errors.ts';
import { MIB } from '../base/limits.ts';

/** Stays free for votes and a clean stop; on a small file system, at most the fraction. */
const RESERVE_BYTES = 32 * MIB;
const MAX_RESERVE_FRACTION = 1 / 32;
/** Without more free space, the next attempt waits for this time, which doubles: another program may have filled the disk only briefly. */
const RETRY_MS = 5_000;
const MAX_RETRY_MS = 10 * 60_000;
/** Free space has to grow by this factor to count as more. */
const RETRY_FACTOR = 1.1;

/** A copy is written beside the current state. One that does not fit must neither fill the disk, nor be fetched again and again. */
export class InstallSpace {
  readonly #disk: Pick<Disk, 'space'>;
  readonly #clock: Clock;
  /** Before the latest attempt. */
  #freeBytes = 0;
  #failures = 0;
  #retryAtMs = Number.NEGATIVE_INFINITY;

  constructor(disk: Pick<Disk, 'space'>, clock: Clock) {
    this.#disk = disk;
    this.#clock = clock;
  }

  /** Before a copy is received. Rejects with LOW_SPACE. */
  async begin(): Promise<void> {
    const { freeBytes = Number.POSITIVE_INFINITY } = (await this.#disk.space().catch(() => null)) ?? {};
    if (this.#clock.monotonicMs() < this.#retryAtMs && freeBytes <= this.#freeBytes * RETRY_FACTOR)
      throw this.#refusal();
    this.#retryAtMs = Number.NEGATIVE_INFINITY;
    this.#freeBytes = freeBytes;
  }

  /** Before each batch. Rejects with LOW_SPACE. If free space is unknown, assumes enough. */
  async check(): Promise<void> {
    const space = await this.#disk.space().catch(() => null);
    if (space === null || space.freeBytes >= Math.min(RESERVE_BYTES, space.totalBytes * MAX_RESERVE_FRACTION))
      return;
    this.#retryAtMs = this.#clock.monotonicMs() + Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** this.#failures++);
    throw this.#refusal();
  }

  #refusal(): CodedError {
    const free = `${Math.floor(this.#freeBytes / MIB)} MiB`;
    return new CodedError(
      'LOW_SPACE',
      `A copy of the state needs more than the ${free} that are free on this node.`,
    );
  }
}
