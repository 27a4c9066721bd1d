import type { Logger } from '../base/logger.ts';
import type { StateStore } from '../store/state-store.ts';
import type { Replica } from './replica/replica.ts';
import { TickSteps } from './tick-steps.ts';

/** Longer than `level` usually delays a batch for its compaction. */
const HANGING_MS = 10_000;
/** If the states of all nodes hang, leadership must not circle. */
const TRANSFER_EVERY_MS = 60_000;

export interface StateWriteWatchOptions {
  readonly store: Pick<StateStore, 'syncedIndex' | 'pendingBytes'>;
  readonly logger: Logger;
  /** Null while this node takes no part. */
  readonly replica: () => Pick<Replica<unknown, unknown>, 'status' | 'transferToHealthy'> | null;
  /** `DiskSpeedMonitor` then decides, since it knows whether the followers are better off. */
  readonly isLogHanging: () => boolean;
}

/** Transfers leadership when the state cannot be written. Such a leader still commits, but stops applying once its buffer is full. */
export class StateWriteWatch {
  readonly #options: StateWriteWatchOptions;
  #syncedIndex = 0;
  #waitedMs = 0;
  readonly #steps = new TickSteps();
  #nextTransferMs = 0;

  constructor(options: StateWriteWatchOptions) {
    this.#options = options;
  }

  alarms(): readonly string[] {
    return this.#waitedMs < HANGING_MS
      ? []
      : [`disk: a write of the state has not ended after ${HANGING_MS / 1_000} s`];
  }

  tick(nowMs: number): void {
    const { store, logger, replica, isLogHanging } = this.#options;
    const stepMs = this.#steps.next(nowMs);
    const isWaiting = store.syncedIndex === this.#syncedIndex && store.pendingBytes > 0 && !isLogHanging();
    this.#waitedMs = isWaiting ? this.#waitedMs + stepMs : 0;
    this.#syncedIndex = store.syncedIndex;
    if (this.#waitedMs < HANGING_MS || nowMs < this.#nextTransferMs || replica()?.status().role !== 'leader')
      return;
    this.#nextTransferMs = nowMs + TRANSFER_EVERY_MS;
    logger.warn({}, 'the state cannot be written: transferring leadership');
    replica()?.transferToHealthy(() => true);
  }
}
