/**
 * Data exchanged between the Raft core and its driver: entries, messages, `Ready` and status. Plain data, so it can be
 * serialized and replayed. Behaviour and names follow the Raft thesis (Ongaro, 2014) and etcd-io/raft 3.7.
 */
import { InvariantError } from '../base/assert.ts';

/** Id of a member in the Raft group: a safe integer above 0. A node with a new disk gets a new id. */
export type MemberId = number;

/** No member: no known leader, or no vote. */
export const NONE: MemberId = 0;

/** Recipient of storage writes in asynchronous mode; never a member id. */
export const LOCAL_APPEND_THREAD: MemberId = Number.MAX_SAFE_INTEGER;
/** Recipient of entries to apply in asynchronous mode; never a member id. */
export const LOCAL_APPLY_THREAD: MemberId = Number.MAX_SAFE_INTEGER - 1;

/** Type of an entry: the driver's data, or a configuration change in the old or new format. */
export type EntryType = 'normal' | 'conf-change' | 'conf-change-v2';

/** One log entry. For `normal` entries, `data` belongs to the driver; for others it is an encoded change. */
export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** State that must be durable before any message that depends on it is sent (thesis §3.4, §3.8). */
export interface HardState {
  readonly term: number;
  readonly vote: MemberId;
  readonly commit: number;
}

/** Role of a member (thesis §3.3, §9.6). */
export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Leader and role as this member knows them. Not durable. */
export interface SoftState {
  readonly leader: MemberId;
  readonly role: Role;
}

/** A configuration. `votersOutgoing` is empty unless the configuration is joint (thesis §4.3). */
export interface ConfState {
  readonly voters: readonly MemberId[];
  readonly votersOutgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly MemberId[];
  readonly autoLeave: boolean;
}

/** Last index and term that a snapshot covers, and the configuration at that index. */
export interface SnapshotMeta {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
}

/** A snapshot. The core does not read `data`. */
export interface Snapshot {
  readonly meta: SnapshotMeta;
  readonly data: Uint8Array;
}

/** Types of messages and inputs. */
export type MessageType =
  | 'MsgHup'
  | 'MsgBeat'
  | 'MsgProp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgSnap'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgUnreachable'
  | 'MsgSnapStatus'
  | 'MsgCheckQuorum'
  | 'MsgTransferLeader'
  | 'MsgTimeoutNow'
  | 'MsgReadIndex'
  | 'MsgReadIndexResp'
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp'
  | 'MsgForgetLeader';

/**
 * A message between members, or between a member and its storage threads. Unused numbers are 0, unused lists are
 * empty.
 */
export interface Message {
  readonly type: MessageType;
  readonly to: MemberId;
  readonly from: MemberId;
  readonly term: number;
  readonly logTerm: number;
  readonly index: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
  readonly vote: MemberId;
  readonly snapshot: Snapshot | null;
  readonly reject: boolean;
  readonly rejectHint: number;
  readonly context: Uint8Array | null;
  /** Asynchronous mode only: messages to deliver once the requested write is durable. */
  readonly responses: readonly Message[];
}

/** Answer to a read request: the read is linearizable once `index` is applied (thesis §6.4). */
export interface ReadState {
  readonly index: number;
  readonly context: Uint8Array;
}

/**
 * Work for the driver. Synchronous mode: persist hardState, entries and snapshot, send messages, apply
 * committedEntries, call `advance`. In asynchronous mode, `messages` contains the same work and `advance` is not
 * called.
 */
export interface Ready {
  readonly softState: SoftState | null;
  readonly hardState: HardState | null;
  readonly readStates: readonly ReadState[];
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | null;
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /** Whether hardState and entries must be synced before messages are sent. */
  readonly mustSync: boolean;
}

/** Reason for a `StorageError`. */
export type StorageErrorKind =
  'compacted' | 'unavailable' | 'snapshot-out-of-date' | 'snapshot-temporarily-unavailable';

/** Error thrown by `Storage`. The core handles each kind. */
export class StorageError extends Error {
  readonly kind: StorageErrorKind;
  constructor(kind: StorageErrorKind, detail: string = kind) {
    super(detail);
    this.name = 'StorageError';
    this.kind = kind;
  }
}

/** The durable log as the core reads it. Synchronous, so the driver keeps the uncompacted log in memory. */
export interface Storage {
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };
  /**
   * Returns entries [lo, hi), limited to `maxBytes` but at least one. Throws `compacted` or `unavailable`. If `lo` is applied, it may return
   * fewer or none while it loads them: the leader asks again after the peer's next response.
   */
  entries(lo: number, hi: number, maxBytes: number): readonly Entry[];
  /** Returns the term of an entry; also works for firstIndex - 1. Throws `compacted` or `unavailable`. */
  term(index: number): number;
  firstIndex(): number;
  lastIndex(): number;
  /** Returns the newest snapshot. Throws `snapshot-temporarily-unavailable` while one is being created. */
  snapshot(): Snapshot;
}

/** Receives log lines, one per call. */
export interface RaftLogger {
  debug(text: string): void;
  info(text: string): void;
  warn(text: string): void;
  error(text: string): void;
}

/** Settings of a member. `defaultRaftConfig` has defaults for all but `id`, `storage` and `randomBelow`. */
export interface RaftConfig {
  readonly id: MemberId;
  /** Election timeout in ticks; the actual timeout is random in [electionTicks, 2·electionTicks). */
  readonly electionTicks: number;
  /** Ticks between heartbeats of a leader. */
  readonly heartbeatTicks: number;
  /** The durable log from which the member starts. */
  readonly storage: Storage;
  /** Index that the driver has already applied; committed entries up to it are not returned again. */
  readonly applied: number;
  /** Writes and committed entries arrive as messages, and several batches can be pending. Do not call `advance`. */
  readonly asyncStorageWrites: boolean;
  /** Maximum bytes of entries in one append, but at least one entry. 0 sends entries one by one. */
  readonly maxSizePerMessage: number;
  /** Maximum bytes of committed entries that are returned but not yet applied, but at least one entry. */
  readonly maxCommittedSizePerReady: number;
  /** Maximum bytes of uncommitted entries on a leader. Proposals beyond it are dropped. */
  readonly maxUncommittedEntriesSize: number;
  /** Maximum number of unacknowledged appends to one follower. */
  readonly maxInflightMessages: number;
  /** Maximum bytes of unacknowledged appends; the last append may exceed it. */
  readonly maxInflightBytes: number;
  /** A leader without an active quorum steps down, and members that hear a leader do not vote (§4.2.3, §6.2). */
  readonly checkQuorum: boolean;
  /** Holds a trial election first, so that a candidate that cannot win does not increase the term (§9.6). */
  readonly preVote: boolean;
  /** How a leader confirms its role before it answers a read: with a heartbeat round, or with its lease (§6.4). */
  readonly readOnly: 'safe' | 'lease-based';
  /** A follower drops proposals instead of forwarding them to the leader. */
  readonly disableProposalForwarding: boolean;
  /** Appends configuration changes without checking them; the driver is responsible. */
  readonly disableConfChangeValidation: boolean;
  /** A leader steps down when its own removal or demotion to learner is applied (§4.2.2). */
  readonly stepDownOnRemoval: boolean;
  /** Returns a uniform random integer in [0, bound). The core has no other source of randomness. */
  readonly randomBelow: (bound: number) => number;
  readonly logger: RaftLogger;
}

/** Replication state of a peer: one append at a time, pipelined appends, or a snapshot in transit. */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/** The leader's view of one peer. */
export interface PeerStatus {
  readonly id: MemberId;
  readonly state: ProgressState;
  readonly match: number;
  readonly next: number;
  readonly paused: boolean;
  readonly pendingSnapshot: number;
  readonly recentActive: boolean;
  readonly isLearner: boolean;
  /** Whether the peer is an observer: it receives entries but is not a member. */
  readonly isObserver: boolean;
  readonly inflights: number;
  /** Whether the limit for unacknowledged appends is reached. */
  readonly inflightsFull: boolean;
}

/** Complete status of a member. */
export interface RaftStatus {
  readonly id: MemberId;
  readonly hardState: HardState;
  readonly softState: SoftState;
  readonly applied: number;
  readonly confState: ConfState;
  readonly leadTransferee: MemberId;
  /** Empty unless this member leads. */
  readonly peers: readonly PeerStatus[];
}

/** Status without data about peers; cheap to compute. */
export interface BasicStatus {
  readonly id: MemberId;
  readonly term: number;
  readonly vote: MemberId;
  readonly commit: number;
  readonly leader: MemberId;
  readonly role: Role;
  readonly applied: number;
  readonly lastIndex: number;
  /** Term of the entry at `lastIndex`. */
  readonly lastTerm: number;
  readonly leadTransferee: MemberId;
  /**
   * Leader only: whether an entry of its own term is committed. Before that, it may not know the latest commit index
   * (§6.4).
   */
  readonly committedInOwnTerm: boolean;
}

/** Change to one member. `update` changes nothing, but carries the driver's context. */
export type ConfChangeType = 'add-voter' | 'add-learner' | 'remove' | 'update';

/** A change to one member. */
export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly id: MemberId;
}

/**
 * When to use a joint configuration: only if necessary; always, and leave it automatically; always, and leave it on
 * request.
 */
export type ConfChangeTransition = 'auto' | 'joint-implicit' | 'joint-explicit';

/**
 * A configuration change (thesis §4). `context` belongs to the driver. With empty `changes`, it leaves a joint
 * configuration.
 */
export interface ConfChange {
  readonly version: 1 | 2;
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array;
}

/** Reason for a refused input. */
export type ProposalRefusal =
  'proposal-dropped' | 'step-local-message' | 'step-peer-not-found' | 'invalid-conf-change';

/**
 * The leader relies on entries up to `acknowledged`, but this log ends at `lastIndex`: the disk lost acknowledged
 * entries, for example because an older copy was restored. Thrown by `step`. The log must never be used again.
 */
export class LostEntriesError extends InvariantError {
  readonly acknowledged: number;
  readonly lastIndex: number;
  constructor(acknowledged: number, lastIndex: number) {
    super(`the log ends at entry ${lastIndex}, and entry ${acknowledged} was acknowledged with it`);
    this.name = 'LostEntriesError';
    this.acknowledged = acknowledged;
    this.lastIndex = lastIndex;
  }
}

/** A refused input. `message` is the text that etcd's scripts expect. */
export class RaftError extends Error {
  readonly kind: ProposalRefusal;
  constructor(kind: ProposalRefusal, text: string) {
    super(text);
    this.name = 'RaftError';
    this.kind = kind;
  }
}
