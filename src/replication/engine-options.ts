import type { Clock } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import type { CodedError } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/prng.ts';
import type { StateStore } from '../store/state-store.ts';
import type { LogStore } from '../wal/log-store.ts';
import type { NodeAddress } from './formats/members.ts';
import type { EngineFormats } from './formats/versions.ts';
import type { Engine, PeerBus, PeerStreams } from './ports/engine.ts';
import type { PeerTransport } from './ports/peer-transport.ts';
import type { StateMachine } from './ports/state-machine.ts';
import type { CompactionSettings } from './replica/compaction.ts';
import type { EngineTimings } from './replica/driver.ts';
import type { DiskSpaceLimits } from './storage/disk-space.ts';
import type { Identity } from './storage/identity.ts';

export interface EngineOptions<Result, Event> {
  /** Number of this node in `cluster.nodes`. */
  readonly node: number;
  readonly cluster: { readonly name: string; readonly nodes: readonly NodeAddress[] };
  readonly identity: Identity;
  /** Freshly opened, like `store`. The engine seals the log when it stops; the caller closes the store. */
  readonly log: LogStore;
  readonly store: StateStore;
  /** Damage for which the stored state was discarded. */
  readonly discarded?: { readonly message: string } | null;
  readonly disk: Disk;
  readonly diskSpace?: DiskSpaceLimits;
  readonly machine: StateMachine<Result, Event>;
  /** The machine already holds the stored state. */
  readonly isLoaded?: boolean;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly timings?: EngineTimings;
  readonly compaction?: CompactionSettings;
  readonly formats?: EngineFormats;
  /**
   * Runs the action once, after the input that is ready now: all of it then shares one log write and one frame a peer. `setImmediate` in
   * production, a timer in simulations.
   */
  readonly defer: (action: () => void) => void;
  /** The disk failed or an invariant was violated: the process must exit. Called once. */
  readonly onFatal: (error: unknown) => void;
  /**
   * Whether clients of that node, which may be this one, may wait for new entries. If so, it learns of a commit and applies it at once,
   * otherwise with the next tick. Default: always.
   */
  readonly hasReaders?: (node: number) => boolean;
  /** For how long this node may gather overlapping proposals, to save the CPU time of small batches. Default: 0. */
  readonly proposalGapMs?: () => number;
  /** Whether a node has all files that a voter needs; null while that is unknown. Default: always. */
  readonly mayVote?: (node: number) => boolean | null;
  /** This node was removed from the cluster, and has stored that. It should stop. Called once, with MEMBER_REMOVED. */
  readonly onRemoved: (error: CodedError) => void;
}

export interface EngineHandle<Result, Event> {
  readonly engine: Engine<Result, Event>;
  readonly bus: PeerBus;
  readonly streams: PeerStreams;
  /** Recovers, listens and takes part. Rejects with a CodedError (DATA_DAMAGED, PORT_IN_USE, …). */
  start(): Promise<void>;
  /** The node begins to stop. From now on, requests fail early if there is no majority to answer them. */
  prepareStop(): void;
  /** Dropped frames and messages since the start, by reason. */
  counters(): Readonly<Record<string, number>>;
}
