import type { Entry, HardState } from '../raft/types.ts';

/** The durable Raft log of a node (port). */
export interface LogStore {
  /** State of the log when it was opened. Read its entries before the first write. */
  readonly recovered: RecoveredLog;
  /**
   * Resolves when the write is durable; concurrent calls share one fsync. Entries replace all from the first one's
   * index on. Calls resolve in order. After a failure, every call rejects with CodedError DISK_FAILED.
   */
  append(write: LogWrite): Promise<void>;
  /** Moves the start of the log to `start`; resolves when this is durable. Without `keep`, all entries are removed. */
  restart(start: LogStart, keep: boolean): Promise<void>;
  /** Closes the log after a clean stop and writes the seal: last index, last term and chain value. */
  seal(): Promise<void>;
  /** Closes the log without a seal, after a failure. */
  close(): Promise<void>;
  readonly bytes: number;
}

export interface LogWrite {
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  /** See `DiskFile.write`. Of appends that share an fsync, the last one decides. */
  readonly mayBlock?: boolean;
}

/** The position before the first entry: the creation of the cluster, a compaction or a snapshot. */
export interface LogStart {
  readonly index: number;
  readonly term: number;
  /** The driver's data: configuration and members at `index` or later. */
  readonly data: Uint8Array;
}

export interface RecoveredLog {
  /** Null if the log is new and empty. */
  readonly start: LogStart | null;
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
  /** Whether the log was sealed, and therefore verified to be complete. */
  readonly sealed: boolean;
  /** Size of the removed torn write, which was never acknowledged. */
  readonly tornBytes: number;
  /** The damage from which the log was recovered, or null. */
  readonly repaired: string | null;
}
