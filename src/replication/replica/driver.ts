import { MIB } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/prng.ts';
import {
  type BasicStatus,
  type ConfChange,
  type ConfState,
  defaultRaftConfig,
  type Entry,
  type HardState,
  isStorageThread,
  LOCAL_APPEND_THREAD,
  type MemberId,
  type Message,
  RaftError,
  type RaftStatus,
  RawNode,
  type ReadState,
  type Snapshot,
  type SoftState,
} from '../../raft/index.ts';
import type { LogStore } from '../../wal/log-store.ts';
import { ApplyGate } from './apply-gate.ts';
import { LogView } from './log-view.ts';
import { PackedLog } from './packed-log.ts';
import { PendingWrites } from './pending-writes.ts';
import type { Spool } from './spool.ts';
import { WrittenState } from './written-state.ts';

/** Heartbeat interval and election timeout are in ticks. */
export interface EngineTimings {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
}

const MAX_MESSAGE_BYTES = 1 * MIB;
const MAX_INFLIGHT_BYTES = 32 * MIB;
/** Below the limit of the log's write queue. */
const MAX_UNCOMMITTED_BYTES = 64 * MIB;
/** Beyond it, answers without anything to write are dropped: each heartbeat would add one while a disk hangs. */
const MAX_PENDING_WRITES = 4_096;

/** The state in which a core starts. */
export interface CoreStart {
  readonly hardState: HardState;
  /** Position before the first entry; index 0 for an empty log. */
  readonly start: { readonly index: number; readonly term: number };
  readonly entries: readonly Entry[];
  /** As of `applied`. */
  readonly confState: ConfState;
  readonly applied: number;
}

/** What the core's output goes to. */
export interface DriverPorts {
  send(messages: readonly Message[]): void;
  /** Applies committed entries, then calls `release` with the message's responses. */
  apply(message: Message): void;
  reads(states: readonly ReadState[]): void;
  roleChanged(state: SoftState): void;
  /** Whether these entries may be written synchronously. */
  mayBlock(entries: readonly Entry[]): boolean;
  /** Payload bytes that were passed to the log. */
  appended(bytes: number): void;
  /** Replaces the state by the received copy, after all earlier entries are applied. Resolves when that is durable. */
  install(snapshot: Snapshot): Promise<void>;
  /** The log now starts after the snapshot. */
  installed(): Promise<void>;
  newestSnapshot(): Snapshot;
  /** Schedules a call of `drain`. */
  wake(): void;
  fatal(error: unknown): void;
}

export interface DriverOptions {
  readonly member: MemberId;
  readonly timings: EngineTimings;
  readonly log: LogStore;
  readonly spool: Spool;
  readonly random: Random;
  readonly logger: Logger;
  readonly ports: DriverPorts;
}

/**
 * Runs one Raft core with asynchronous storage writes: several appends may be in progress, and the responses of each are released in order
 * once it is durable. So a leader replicates entries while it syncs them.
 *
 * Invariant: the memory log holds exactly the durable entries, and is extended before the core is told.
 */
export class Driver {
  readonly #options: DriverOptions;
  readonly #ports: DriverPorts;
  readonly #memory: PackedLog;
  readonly #node: RawNode;
  readonly #written: WrittenState;
  readonly writes = new PendingWrites();
  #lastAppend: Promise<void> = Promise.resolve();
  #lastCompaction: Promise<void> = Promise.resolve();
  /** The snapshot that is being installed. Later appends wait in `#held`. */
  #installing: Snapshot | null = null;
  #install: Promise<void> = Promise.resolve();
  #held: Message[] = [];
  readonly #gate: ApplyGate;
  #isDraining = false;
  #stopped = false;

  constructor(options: DriverOptions, found: CoreStart) {
    this.#options = options;
    this.#ports = options.ports;
    this.#gate = new ApplyGate({ ...options.ports, writeCommit: (index) => this.#writeCommit(index) });
    const { start, hardState, confState } = found;
    this.#memory = new PackedLog(start);
    this.#memory.append(found.entries);
    this.#written = new WrittenState(hardState);
    const { member, timings, random, logger, spool, ports } = options;
    this.#node = new RawNode(
      defaultRaftConfig({
        id: member,
        storage: new LogView(this.#memory, spool, { hardState, confState }, () => ports.newestSnapshot()),
        randomBelow: (bound) => random.below(bound),
        applied: found.applied,
        electionTicks: timings.electionTicks,
        heartbeatTicks: timings.heartbeatTicks,
        asyncStorageWrites: true,
        // Without these, clock jumps and restarts could cause needless elections or stale reads.
        preVote: true,
        checkQuorum: true,
        readOnly: 'safe',
        stepDownOnRemoval: true,
        disableProposalForwarding: true,
        maxSizePerMessage: MAX_MESSAGE_BYTES,
        maxInflightBytes: MAX_INFLIGHT_BYTES,
        maxUncommittedEntriesSize: MAX_UNCOMMITTED_BYTES,
        logger: {
          debug: (text) => logger.debug({}, text),
          info: (text) => logger.debug({}, text),
          warn: (text) => logger.info({}, text),
          error: (text) => logger.warn({}, text),
        },
      }),
    );
  }

  status(): BasicStatus {
    return this.#node.basicStatus();
  }

  get leader(): MemberId {
    return this.#node.leader;
  }

  fullStatus(): RaftStatus {
    return this.#node.status();
  }

  /** Index of the snapshot that is being installed, or null. */
  get installingIndex(): number | null {
    return this.#installing?.meta.index ?? null;
  }

  get memoryLog(): Pick<PackedLog, 'entries' | 'term' | 'firstIndex' | 'lastIndex' | 'bytes'> {
    return this.#memory;
  }

  /** False if the core refuses the message, for example because the sender is no member. */
  step(message: Message): boolean {
    try {
      this.#node.step(message);
      return true;
    } catch (error) {
      if (error instanceof RaftError) return false;
      throw error;
    } finally {
      this.#wake();
    }
  }

  /** False: certainly not appended. */
  propose(data: readonly Uint8Array[]): boolean {
    try {
      this.#node.proposeAll(data);
    } catch (error) {
      if (error instanceof RaftError) return false;
      throw error;
    }
    this.#wake();
    return true;
  }

  /** False: certainly not appended. While another change is pending, the core appends an empty entry instead. */
  proposeConfChange(change: ConfChange): boolean {
    try {
      this.#node.proposeConfChange(change);
    } catch (error) {
      if (error instanceof RaftError) return false;
      throw error;
    }
    this.#wake();
    return true;
  }

  tick(): void {
    this.#node.tick();
    this.#wake();
  }

  campaign(): void {
    this.#node.campaign();
    this.#wake();
  }

  forgetLeader(): void {
    this.#node.forgetLeader();
    this.#wake();
  }

  transferLeader(to: MemberId): void {
    this.#node.transferLeader(to);
    this.#wake();
  }

  readIndex(context: Uint8Array): void {
    this.#node.readIndex(context);
    this.#wake();
  }

  reportUnreachable(id: MemberId): void {
    this.#node.reportUnreachable(id);
    this.#wake();
  }

  reportSnapshot(id: MemberId, ok: boolean): void {
    this.#node.reportSnapshot(id, ok);
    this.#wake();
  }

  setObservers(ids: ReadonlySet<MemberId>): void {
    this.#node.setObservers(ids);
    this.#wake();
  }

  applyConfChange(change: ConfChange): ConfState {
    return this.#node.applyConfChange(change);
  }

  /** Processes the core's output. Must not be called from within a port. The caller flushes the sent messages afterwards. */
  drain(): void {
    this.#isDraining = true;
    while (!this.#stopped && this.#node.hasReady()) {
      const ready = this.#node.ready();
      if (ready.softState !== null) this.#ports.roleChanged(ready.softState);
      const outgoing: Message[] = [];
      const applies: Message[] = [];
      for (const message of ready.messages) {
        if (!isStorageThread(message.to)) outgoing.push(message);
        else if (message.to === LOCAL_APPEND_THREAD) this.#append(message);
        else applies.push(message);
      }
      this.#ports.send(outgoing);
      if (ready.readStates.length > 0) this.#ports.reads(ready.readStates);
      for (const message of applies) this.#gate.pass(message);
    }
    this.#isDraining = false;
  }

  /** A running `drain` finds new work by itself. */
  #wake(): void {
    if (!this.#isDraining) this.#ports.wake();
  }

  /** The log with term and vote. To be called after `stop`. */
  kept(): Pick<CoreStart, 'hardState' | 'entries' | 'start'> {
    const memory = this.#memory;
    const index = memory.firstIndex() - 1;
    const entries = memory.entries(index + 1, memory.lastIndex() + 1, Number.POSITIVE_INFINITY);
    // Only what is durable: the next start relies on the commit index of changes of members.
    const commit = Math.min(memory.lastIndex(), this.#written.last.commit);
    return {
      hardState: { ...this.#written.last, commit },
      start: { index, term: memory.term(index) },
      entries,
    };
  }

  /** Delivers the responses of completed work to the core or to peers. */
  release(responses: readonly Message[]): void {
    const outgoing: Message[] = [];
    for (const message of responses) {
      if (message.to === this.#options.member) this.step(message);
      else outgoing.push(message);
    }
    this.#ports.send(outgoing);
    this.#wake();
  }

  /** Removes the log up to `index`, which the synced state covers. */
  async compact(index: number, data: Uint8Array): Promise<void> {
    const isInLog = (): boolean => index >= this.#memory.firstIndex() && index <= this.#memory.lastIndex();
    if (this.#stopped || this.#installing !== null || !isInLog()) return;
    const term = this.#memory.term(index);
    this.#lastCompaction = this.#options.log.restart({ index, term, data }, true);
    await this.#lastCompaction;
    // A snapshot may have replaced the log meanwhile.
    if (isInLog()) this.#memory.compact(index);
  }

  /** Stops sending and writing. Resolves when pending writes have ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#gate.stop();
    await this.#install;
    // Failures were reported to `fatal`.
    await this.#lastAppend.catch(() => undefined);
    await this.#lastCompaction.catch(() => undefined);
  }

  #append(message: Message): void {
    if (this.#installing !== null) {
      this.#held.push(message);
      return;
    }
    if (message.snapshot !== null) {
      this.#installing = message.snapshot;
      this.#install = this.#replaceLog(message, message.snapshot).catch((error) => this.#ports.fatal(error));
      return;
    }
    this.#write(message);
  }

  #write(message: Message): void {
    const { term, vote } = this.#written.last;
    const hardState = this.#written.next(message);
    const { entries, responses } = message;
    const isEmpty = hardState === null && entries.length === 0;
    if (isEmpty && this.writes.count === 0) {
      if (responses.length > 0) this.release(responses);
      return;
    }
    if (isEmpty && this.writes.count >= MAX_PENDING_WRITES) return;
    if (entries.length > 0) this.#ports.appended(entries.reduce((sum, entry) => sum + entry.data.length, 0));
    this.writes.begin(hardState !== null && (hardState.term !== term || hardState.vote !== vote));
    const mayBlock = this.#ports.mayBlock(entries);
    this.#lastAppend = this.#options.log.append({ hardState, entries, mayBlock });
    this.#lastAppend.then(
      () => this.#durable(message),
      (error) => this.#ports.fatal(error),
    );
  }

  #durable(message: Message): void {
    this.writes.end();
    try {
      this.#memory.append(message.entries);
      if (!this.#stopped) this.release(message.responses);
    } catch (error) {
      this.#ports.fatal(error);
    }
  }

  #writeCommit(index: number): Promise<void> | null {
    if (index <= this.#written.last.commit) return null;
    this.#lastAppend = this.#options.log.append({ hardState: this.#written.withCommit(index), entries: [] });
    return this.#lastAppend;
  }

  /** Writes term and vote, then the state, then the log. Recovery can complete the install after a crash between any two steps. */
  async #replaceLog(message: Message, snapshot: Snapshot): Promise<void> {
    await this.#lastAppend;
    const { log } = this.#options;
    const { index, term } = snapshot.meta;
    if (message.term > 0) {
      const hardState = this.#written.withVote(message.term, message.vote);
      await log.append({ hardState, entries: [] });
    }
    await this.#ports.install(snapshot);
    await log.restart({ index, term, data: snapshot.data }, false);
    this.#memory.restart(snapshot.meta);
    await log.append({ hardState: this.#written.withCommit(index), entries: message.entries });
    this.#memory.append(message.entries);
    await this.#ports.installed();
    this.#installing = null;
    if (this.#stopped) return;
    this.release(message.responses);
    const held = this.#held;
    this.#held = [];
    for (const next of held) this.#append(next);
  }
}
