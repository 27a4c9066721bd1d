import type { Logger } from '../../base/logger.ts';
import type { MemberId, PeerStatus } from '../../raft/index.ts';
import type { DiskSpaceMonitor } from '../storage/disk-space.ts';
import type { CompactionSettings } from './compaction.ts';
import { Spool, type SpoolDisk, type SpoolSource } from './spool.ts';

/** Of `compaction.bytes`. */
const MAX_BYTES_FACTOR = 64;
const MAX_FILES = 16_384;
/** For a peer that neither receives a snapshot nor acknowledges entries. */
const PATIENCE_MS = 60_000;

type Peer = Pick<PeerStatus, 'id' | 'state' | 'match'>;

export interface SpoolKeeperOptions {
  readonly disk: SpoolDisk;
  readonly diskSpace: Pick<DiskSpaceMonitor, 'freeSpace'>;
  readonly compaction: Pick<CompactionSettings, 'bytes'>;
  readonly logger: Logger;
  readonly memoryLog: () => SpoolSource;
  /** The other members and observers; empty unless this node leads. */
  readonly peers: () => readonly Peer[];
  /** The position of the snapshot that a member is fetching or installing, at least; else null. */
  readonly snapshotIndex: (member: MemberId) => number | null;
}

/**
 * Decides which compacted entries a leader keeps in its spool: those that a peer needs which receives entries or a snapshot. Copying a large
 * state takes longer than filling the log, so that peer would otherwise need one snapshot after the other.
 */
export class SpoolKeeper {
  readonly spool: Spool;
  readonly #options: SpoolKeeperOptions;
  /** The peers for which entries are kept, with the time of their last progress. */
  #served = new Map<MemberId, { readonly index: number; readonly sinceMs: number }>();
  #appending: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(options: SpoolKeeperOptions) {
    this.#options = options;
    this.spool = new Spool(options.disk, (error) =>
      this.#warn(error instanceof Error ? error.message : String(error)),
    );
  }

  /** To be awaited before the log is compacted up to `index`. */
  async keep(index: number, nowMs: number): Promise<void> {
    const log = this.#options.memoryLog();
    const lo = Math.max(this.#neededAfter(nowMs) + 1, log.firstIndex());
    if (lo > index || this.#stopped) return;
    this.#appending = this.spool.append(log, lo, index + 1, () => !this.#stopped && this.#checkRoom());
    await this.#appending;
  }

  tick(nowMs: number): void {
    if (this.spool.files > 0 && this.#checkRoom()) this.spool.release(this.#neededAfter(nowMs));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#appending;
    await this.spool.close();
  }

  /** No peer that is served needs entries up to here. */
  #neededAfter(nowMs: number): number {
    const { memoryLog, peers, snapshotIndex } = this.#options;
    const logFirst = memoryLog().firstIndex();
    const before = this.#served;
    this.#served = new Map();
    for (const { id, state, match } of peers()) {
      const copied = snapshotIndex(id);
      const known = before.get(id);
      const index = Math.max(match, copied ?? 0, known?.index ?? 0);
      if (index + 1 < this.spool.firstIndex(logFirst)) continue;
      const isInLog = index + 1 >= logFirst;
      const advances = copied !== null || (isInLog ? state === 'replicate' : index > (known?.index ?? index));
      if (advances) this.#served.set(id, { index, sinceMs: nowMs });
      else if (known !== undefined && !isInLog && nowMs < known.sinceMs + PATIENCE_MS)
        this.#served.set(id, known);
    }
    return Math.min(...[...this.#served.values()].map(({ index }) => index));
  }

  /** Empties a spool that may not grow. */
  #checkRoom(): boolean {
    const { compaction, diskSpace } = this.#options;
    const { freeBytes = Number.POSITIVE_INFINITY, lowBytes = 0 } = diskSpace.freeSpace ?? {};
    const isFull = this.spool.bytes >= MAX_BYTES_FACTOR * compaction.bytes || this.spool.files >= MAX_FILES;
    // Free space is measured less often than files are written.
    if (!isFull && freeBytes > 2 * (lowBytes + compaction.bytes)) return true;
    this.spool.release(Number.POSITIVE_INFINITY);
    this.#warn(isFull ? 'the spool is full' : 'too little disk space');
    return false;
  }

  #warn(reason: string): void {
    this.#options.logger.warn({ reason }, 'entries for a node that is behind cannot be kept');
  }
}
