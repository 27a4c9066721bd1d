import type { Changes, StoredRows } from '../base/changes.ts';
import type { CodedError } from '../base/errors.ts';
import type { StateDamage } from './damage.ts';

/** The last applied entry and the driver's data, stored with each batch. */
export interface AppliedMark {
  readonly index: number;
  readonly term: number;
  readonly wallMs: number;
  readonly clusterMs: number;
  /** The engine's replicated data (members); opaque to the store. */
  readonly engine: Uint8Array;
}

export interface StreamRecord {
  readonly sequence: number;
  readonly record: Uint8Array;
}

/** The applied state on disk (port). Changes are staged in memory, visible to reads at once, and written in batches. */
export interface StateStore {
  /** The newest staged position; null if the store is empty. */
  readonly mark: AppliedMark | null;
  /** Last durable index. The log may be compacted up to it. */
  readonly syncedIndex: number;
  /**
   * Stages the changes of one or more entries, in log order, and schedules a write. At a `checkpoint`, the watcher
   * receives the digest of the state at this index.
   */
  stage(mark: AppliedMark, changes: Changes, checkpoint?: boolean): void;
  /** Staged bytes that are not yet written. The engine stops applying entries above its own limit. */
  readonly pendingBytes: number;
  /** Resolves when all staged changes are durable. Rejects if the write fails. */
  flush(): Promise<void>;
  /** Returns all rows in key order, as of the newest batch. */
  rows(): StoredRows;
  /** Returns the records with from ≤ sequence ≤ to, ascending: the first `limit` ones, or the last with `fromEnd`. */
  readStream(
    stream: string,
    range: { readonly from: number; readonly to: number; readonly limit: number; readonly fromEnd?: boolean },
  ): Promise<readonly StreamRecord[]>;
  /** Writes staged changes, then returns a consistent copy of the state in bounded chunks. */
  exportSnapshot(): Promise<{ readonly mark: AppliedMark; readonly chunks: AsyncIterable<Uint8Array> }>;
  /** Starts to receive a copy of the state. It replaces the current state at `commit`, atomically and durably. */
  beginInstall(): Promise<SnapshotInstall>;
  /** Starts the scrub and reports damage, failures and digests to the watcher. */
  watch(watcher: StateWatcher): void;
  close(): Promise<void>;
}

export interface StateWatcher {
  /** Called each time a read finds missing or changed data. The read also fails. */
  damaged(damage: StateDamage): void;
  /** Called once when the store can no longer write (DISK_FAILED). */
  failed(error: CodedError): void;
  /** Called at a checkpoint. The digest is equal on all nodes at the same index. */
  digest(index: number, digest: string): void;
}

export interface SnapshotInstall {
  /** Whether the whole copy was received and verified. */
  readonly complete: boolean;
  /** Rejects with DATA_DAMAGED if a chunk is damaged or out of order. */
  write(chunk: Uint8Array): Promise<void>;
  /** Replaces the current state by the received copy and returns its position. */
  commit(): Promise<AppliedMark>;
  abort(): Promise<void>;
}
