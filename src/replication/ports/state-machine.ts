import type { Changes, StoredRows } from '../../base/changes.ts';

/** Timestamps of an entry, set by the leader that appended it. */
export interface EntryTime {
  /** For display. Usually ascends along the log, but follows a leader's corrected clock back. */
  readonly wallMs: number;
  /** Elapsed time of the cluster, for expiries. Never decreases along the log. */
  readonly clusterMs: number;
}

export interface CommittedCommand {
  readonly index: number;
  readonly time: EntryTime;
  /** The cluster's command format as of this entry. A command may have a new effect from some format on. */
  readonly format: number;
  readonly command: Uint8Array;
}

export interface Applied<Result, Event> {
  readonly result: Result;
  readonly events: readonly Event[];
}

/** Port: the deterministic state machine that every node runs. */
export interface StateMachine<Result, Event> {
  /** Called in log order. Invalid commands return a rejection as their result. If it throws, the node stops. */
  apply(entry: CommittedCommand): Applied<Result, Event>;
  /** Returns the changes since the last call, which are stored together with the applied index. */
  takeChanges(): Changes;
  /** Replaces the state by stored rows, given in key order. `clusterMs`: cluster time of the last applied entry. */
  load(rows: StoredRows, clusterMs: number): Promise<void>;
}
