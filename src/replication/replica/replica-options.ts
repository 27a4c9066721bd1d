import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/prng.ts';
import type { ReadState } from '../../raft/index.ts';
import type { AppliedMark, StateStore } from '../../store/state-store.ts';
import type { LogStore } from '../../wal/log-store.ts';
import type { ProposalTag } from '../formats/envelope.ts';
import type { Directory } from '../formats/members.ts';
import type { EngineFormats } from '../formats/versions.ts';
import type { Links } from '../peers/links.ts';
import type { PeerTransport } from '../ports/peer-transport.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import type { DiskSpaceMonitor } from '../storage/disk-space.ts';
import type { Identity } from '../storage/identity.ts';
import type { AppliedSlice } from './applier.ts';
import type { CompactionSettings } from './compaction.ts';
import type { EngineTimings } from './driver.ts';
import type { SpoolDisk } from './spool.ts';

export interface ReplicaPorts<Result, Event> {
  applied(slice: AppliedSlice<Result, Event>): void;
  reads(states: readonly ReadState[]): void;
  /** Role, leader or term changed. */
  leadershipChanged(): void;
  membersChanged(directory: Directory): void;
  /** A snapshot replaced the state. */
  replaced(mark: AppliedMark): void;
  wake(): void;
  fatal(error: unknown): void;
}

export interface ReplicaOptions<Result, Event> {
  readonly identity: Identity;
  readonly log: LogStore;
  readonly store: StateStore;
  readonly machine: StateMachine<Result, Event>;
  readonly transport: PeerTransport;
  readonly links: Links;
  readonly clock: Clock;
  readonly defer: (action: () => void) => void;
  readonly random: Random;
  readonly logger: Logger;
  readonly timings: EngineTimings;
  /** For how long a healthy member may have been silent. */
  readonly activity: { readonly silenceMs: number };
  readonly formats?: EngineFormats;
  readonly compaction: CompactionSettings;
  readonly diskSpace: Pick<DiskSpaceMonitor, 'acceptsProposals' | 'acceptsEntries' | 'freeSpace'>;
  readonly disk: SpoolDisk;
  readonly isOwn: (tag: ProposalTag) => boolean;
  readonly hasReaders?: (node: number) => boolean;
  /** Whether a request or a reader on this node may wait for committed entries. */
  readonly isAwaited: () => boolean;
  readonly ports: ReplicaPorts<Result, Event>;
}
