import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { NONE } from '../raft/index.ts';
import type { EngineTimings } from './replica/driver.ts';
import type { Replica } from './replica/replica.ts';

/** A write is late if it is still pending this long after the followers alone have committed its entries. */
const LATE_TICKS = 2;
/** Election timeouts that late writes in a row may cost together. A single one may cost one. */
const SERIES_TIMEOUTS = 4;
const HANGING_MS = 3_000;

type WatchedReplica = Pick<
  Replica<unknown, unknown>,
  'writes' | 'status' | 'fullStatus' | 'transferToHealthy'
>;

export interface DiskSpeedOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timings: EngineTimings;
  /** Null while this node takes no part. */
  readonly replica: () => WatchedReplica | null;
}

/**
 * Transfers leadership when this node's disk is much slower than those of a majority. Such a leader still sends heartbeats and commits, but
 * applies and answers only what it has written. If all disks are slow, the followers are not ahead and the leader stays.
 */
export class DiskSpeedMonitor {
  readonly #options: DiskSpeedOptions;
  /** The write in progress. It has no entry after `lastIndex`. */
  #write: { readonly sinceMs: number; readonly lastIndex: number; lateTicks: number } | null = null;
  #ended = 0;
  #seriesTicks = 0;

  constructor(options: DiskSpeedOptions) {
    this.#options = options;
  }

  get isHanging(): boolean {
    return this.#write !== null && this.#options.clock.monotonicMs() - this.#write.sinceMs >= HANGING_MS;
  }

  alarms(): readonly string[] {
    return this.isHanging ? [`disk: a write to the log has not ended after ${HANGING_MS / 1_000} s`] : [];
  }

  tick(nowMs: number): void {
    const replica = this.#options.replica();
    const { ended = 0, count = 0 } = replica?.writes ?? {};
    if (ended !== this.#ended || replica === null) {
      if ((this.#write?.lateTicks ?? 0) < LATE_TICKS) this.#seriesTicks = 0;
      this.#ended = ended;
      this.#write = null;
    }
    if (replica !== null && count > 0) this.#checkWrite(replica, nowMs);
  }

  #checkWrite(replica: WatchedReplica, nowMs: number): void {
    const { logger, timings } = this.#options;
    const { role, commit, lastIndex, leadTransferee } = replica.status();
    this.#write ??= { sinceMs: nowMs, lastIndex, lateTicks: 0 };
    const write = this.#write;
    if (role !== 'leader' || leadTransferee !== NONE || commit < write.lastIndex) return;
    write.lateTicks++;
    this.#seriesTicks++;
    const { electionTicks } = timings;
    if (write.lateTicks < electionTicks && this.#seriesTicks < SERIES_TIMEOUTS * electionTicks) return;
    // A transfer that fails holds up all proposals, so the next one waits as long again.
    write.lateTicks = 0;
    this.#seriesTicks = 0;
    logger.warn({}, 'the disk is slower than those of the followers: transferring leadership');
    const { peers } = replica.fullStatus();
    replica.transferToHealthy((member) => peers.some(({ id, match }) => id === member && match >= commit));
  }
}
