import type { ErrorCode } from '../../base/errors.ts';

export type RefusalCode = 'UNAVAILABLE' | 'BUSY' | 'TOO_LONG' | 'LOW_SPACE';

/** Any value that identifies who causes a proposal, such as an account. Null: the node itself. */
export type ProposalSource = number | string | null;

export type Outcome<Result> =
  /** Durable on a majority and applied on this node. */
  | { readonly kind: 'applied'; readonly index: number; readonly result: Result }
  /** Certainly never applied: the same command may be proposed again. */
  | { readonly kind: 'refused'; readonly code: RefusalCode }
  /** The command may have been applied, or may still be. */
  | { readonly kind: 'unknown' };

/** The events of entries that were applied together, up to `index`. */
export interface AppliedEvents<Event> {
  readonly index: number;
  readonly events: readonly Event[];
}

export interface NodeEndpoint {
  readonly host: string;
  readonly peerPort: number;
  readonly chatPort: number;
  readonly httpPort: number;
}

/**
 * A change of members, by node number.
 *
 * - `add`: adds the node as a learner. With `promote`, it becomes a voter once it has caught up. `place` is its address; null: as the node
 *   announces it. A node that is not connected yet is admitted when it connects.
 * - `promote`: makes a learner that has caught up a voter.
 * - `remove`: removes the node, which then stops. A leader transfers leadership first.
 * - `replace`: replaces the lost disk of a member by the new one that runs under its number.
 */
export type MemberChange =
  | {
      readonly kind: 'add';
      readonly node: number;
      readonly place: NodeEndpoint | null;
      readonly promote: boolean;
    }
  | { readonly kind: 'promote' | 'remove' | 'replace'; readonly node: number };

export type ChangeOutcome =
  /** Applied on a majority. Learners become voters later: see `MemberStatus.state`. */
  | { readonly kind: 'done' }
  /** Certainly without effect. `text` is a message for users. */
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly text: string }
  | { readonly kind: 'unknown' };

export interface MemberStatus extends NodeEndpoint {
  /** Number of the node. */
  readonly id: number;
  /** `observer`: connected, but no member. `expected`: added, but not connected yet. `listed`: only in the configuration file. */
  readonly state: 'voter' | 'learner' | 'observer' | 'expected' | 'listed';
  readonly voter: boolean;
  /** The node becomes a voter once it has caught up. */
  readonly promoted: boolean;
  /** A lost disk of this node is still a voter, until the new disk has replaced it. */
  readonly oldVoter: boolean;
  /** Highest log index known to be replicated to the member; null except on the leader. */
  readonly match: number | null;
  /** Entries behind the leader's log; null except on the leader. */
  readonly lag: number | null;
  /** Connected with this node. */
  readonly reachable: boolean;
}

export interface EngineStatus {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'observer' | 'founding';
  readonly term: number;
  readonly leader: number | null;
  readonly lastIndex?: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The first commit index that was learnt after the start, or null. The node is ready once it is applied. */
  readonly startCommitIndex: number | null;
  /** See `Engine.onStall`. */
  readonly isStalled?: boolean;
  readonly members: readonly MemberStatus[];
  readonly alarms: readonly string[];
  readonly storage?: StorageStatus;
  /** The newest command format that may be proposed: all members know it (docs/upgrades.md). */
  readonly format?: number;
}

export interface StorageStatus {
  /** How often state or log were repaired since the start. */
  readonly rebuilds: number;
  /** Highest log index at which this node's state was compared with another node's. */
  readonly checkedIndex: number;
  /** Free bytes of the file system, and the limit below which the node is low on space; null while unknown. */
  readonly freeSpace: { readonly freeBytes: number; readonly lowBytes: number } | null;
}

/** Port: a replicated state machine. Commands are proposed on any node and have one of three outcomes. */
export interface Engine<Result, Event> {
  readonly node: number;
  /**
   * Appends a command to the replicated log. Never rejects; resolves within `limits.operationMs`. Retries while it is certain that the
   * command was not appended. `format`: version that introduced the command; refused (UNAVAILABLE) until all members know it.
   * When proposals come faster than they are applied, their sources take turns, and those that wait too long are refused (BUSY).
   */
  propose(command: Uint8Array, format?: number, source?: ProposalSource): Promise<Outcome<Result>>;
  /**
   * For linearizable reads: resolves once this node has applied all entries that were committed at the time of the call. Rejects with
   * `CodedError` UNAVAILABLE within `limits.operationMs` if there is no majority. A longer `patienceMs` is for a node that is only slow: it
   * holds until the node has known no leader for `limits.operationMs`.
   */
  barrier(patienceMs?: number): Promise<void>;
  status(): EngineStatus;
  /** The cluster time that this node would give an entry now. An estimate: only log entries decide what expires. */
  clusterMs(): number;
  /** Subscribes to events in log order. `listener` must not throw. Returns a function that unsubscribes. */
  onApplied(listener: (applied: AppliedEvents<Event>) => void): () => void;
  /** A snapshot replaced the state: there are no events for entries up to `index`. */
  onReset(listener: (index: number) => void): () => void;
  /** This follower has applied nothing for seconds, while the cluster went on. Proposals and barriers fail until it applies again. */
  onStall(listener: () => void): () => void;
  /** The leader changed; null: unknown. */
  onLeader(listener: (leader: number | null) => void): () => void;
  /** Changes members, one change at a time in the cluster. Never rejects. Repeated with the same `tag` on any node, it takes effect once. */
  changeMembers(change: MemberChange, tag?: string): Promise<ChangeOutcome>;
  /** Transfers leadership to that node, or (null) to the most up-to-date voter. Can be called on any node; never rejects. */
  transferLeader(node: number | null): Promise<ChangeOutcome>;
  /** Members or their addresses changed. */
  onMembers(listener: () => void): () => void;
  /** If this node leads, transfers leadership to the most up-to-date follower. Resolves with true once another node leads. */
  handOver(): Promise<boolean>;
  /** Refuses new work, completes pending work, and seals the log. */
  stop(): Promise<void>;
}

/** Port: small datagrams between nodes, which may be lost. */
export interface PeerBus {
  broadcast(payload: Uint8Array): void;
  sendTo(node: number, payload: Uint8Array): void;
  onMessage(listener: (node: number, payload: Uint8Array) => void): () => void;
  /** A node was connected or disconnected. */
  onPeer(listener: (node: number, up: boolean) => void): () => void;
  /** Connected nodes. */
  peers(): readonly number[];
}

/** Port: a request to another node, answered by a stream with flow control on a connection of its own. */
export interface PeerStreams {
  /** Rejects if the node cannot be reached. Iteration rejects if the connection breaks or the other node fails. */
  open(node: number, request: Uint8Array): Promise<AsyncIterable<Uint8Array>>;
  /** Sets the handler of requests. Without one, requests are refused. */
  onRequest(handler: (node: number, request: Uint8Array) => AsyncIterable<Uint8Array>): void;
}
