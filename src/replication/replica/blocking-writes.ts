import type { Clock } from '../../base/clock.ts';
import type { ConfState, Entry, MemberId } from '../../raft/index.ts';
import { isBlockingFollower } from '../peers/fastest-quorum.ts';
import type { Driver } from './driver.ts';

/** A leader blocks after `STREAK` single entries in a row, each within `PERIOD_MS` of the one before. */
const STREAK = 8;
const PERIOD_MS = 5;

export interface BlockingWritesOptions {
  readonly self: MemberId;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly driver: Pick<Driver, 'leader' | 'status'>;
  readonly conf: () => ConfState;
  readonly isUnusedFollower: () => boolean;
}

/** Decides which log writes are synchronous, and so save the trip through the thread pool (docs/decisions/log-and-disk.md). */
export class BlockingWrites {
  readonly #options: BlockingWritesOptions;
  #streak = 0;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor(options: BlockingWritesOptions) {
    this.#options = options;
  }

  /** To be called once for each write. */
  mayBlock(entries: readonly Entry[]): boolean {
    const { self, driver, conf, isUnusedFollower } = this.#options;
    if (driver.leader === self) return this.#continuesStreak(entries);
    return isUnusedFollower() && isBlockingFollower(conf(), driver.leader, self);
  }

  #continuesStreak(entries: readonly Entry[]): boolean {
    const { clock, driver } = this.#options;
    const nowMs = clock.monotonicMs();
    const isAlone = entries.length === 1 && entries[0]?.index === driver.status().commit + 1;
    this.#streak = isAlone && nowMs - this.#lastMs <= PERIOD_MS ? this.#streak + 1 : 0;
    this.#lastMs = nowMs;
    return this.#streak >= STREAK;
  }
}
