import { MIB } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { MemberId, PeerStatus } from '../../raft/index.ts';
import type { DiskSpaceMonitor } from '../storage/disk-space.ts';
import type { CompactionSettings } from './compaction.ts';
import type { PackedLog } from './packed-log.ts';
import { Spool, type SpoolDisk, type SpoolSource } from './spool.ts';

/** The largest spool, as a multiple of `compaction.bytes`. */
const MAX_BYTES_FACTOR = 64;
const MAX_FILES = 16_384;
/** Entries stay in memory until they are in the spool. */
const MAX_BACKLOG_BYTES = 64 * MIB;
/** How long entries are kept for a peer that neither receives a snapshot nor acknowledges entries. */
const PATIENCE_MS = 60_000;

type Peer = Pick<PeerStatus, 'id' | 'state' | 'match'>;

export interface SpoolKeeperOptions {
  readonly disk: SpoolDisk;
  readonly diskSpace: Pick<DiskSpaceMonitor, 'freeSpace'>;
  readonly compaction: Pick<CompactionSettings, 'bytes'>;
  readonly logger: Logger;
  readonly memoryLog: () => SpoolSource & Pick<PackedLog, 'bytes'>;
  /** The other members and observers; empty unless this node leads. */
  readonly peers: () => readonly Peer[];
  /** See `SnapshotSender.indexFor`. */
  readonly snapshotIndex: (member: MemberId) => number | null;
}

/**
 * Decides which compacted entries a leader keeps in its spool: those for peers that are receiving entries or a snapshot. Copying a large
 * state takes longer than filling the log, so such a peer would otherwise need one snapshot after the other.
 */
export class SpoolKeeper {
  readonly spool: Spool;
  readonly #options: SpoolKeeperOptions;
  /** How far the peers have come, and until when the following entries are kept for them. */
  #claims = new Map<MemberId, { readonly index: number; readonly untilMs: number }>();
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
    if (log.bytes(lo, index + 1) > 2 * this.#options.compaction.bytes + MAX_BACKLOG_BYTES)
      return this.#giveUp('the log grows faster than the spool is written');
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

  /** Renews the claims. None of them needs entries up to the returned index. */
  #neededAfter(nowMs: number): number {
    const { memoryLog, peers, snapshotIndex } = this.#options;
    const logFirst = memoryLog().firstIndex();
    const before = this.#claims;
    this.#claims = new Map();
    for (const { id, state, match } of peers()) {
      const copied = snapshotIndex(id);
      const known = before.get(id) ?? { index: match, untilMs: nowMs };
      const index = Math.max(match, copied ?? 0, known.index);
      const isInLog = index + 1 >= logFirst;
      const advances = copied !== null || (isInLog ? state === 'replicate' : index > known.index);
      if (advances) this.#claims.set(id, { index, untilMs: nowMs + PATIENCE_MS });
      else if (!isInLog) this.#claims.set(id, known);
    }
    const first = this.spool.firstIndex(logFirst);
    const valid = [...this.#claims.values()].filter(
      ({ index, untilMs }) => index + 1 >= first && nowMs < untilMs,
    );
    return Math.min(...valid.map(({ index }) => index));
  }

  /** Empties a spool that may not grow. */
  #checkRoom(): boolean {
    const { compaction, diskSpace } = this.#options;
    const { freeBytes = Number.POSITIVE_INFINITY, lowBytes = 0 } = diskSpace.freeSpace ?? {};
    const isFull = this.spool.bytes >= MAX_BYTES_FACTOR * compaction.bytes || this.spool.files >= MAX_FILES;
    // Free space is measured less often than files are written.
    if (!isFull && freeBytes > 2 * (lowBytes + compaction.bytes)) return true;
    this.#giveUp(isFull ? 'the spool is full' : 'too little disk space');
    return false;
  }

  #giveUp(reason: string): void {
    this.spool.release(Number.POSITIVE_INFINITY);
    this.#warn(reason);
  }

  #warn(reason: string): void {
    this.#options.logger.warn({ reason }, 'entries for a node that is behind cannot be kept');
  }
}
