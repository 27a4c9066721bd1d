import { assert } from '../base/assert.ts';
import { encodeConfChange } from './conf-change.ts';
import { checkConfig } from './config.ts';
import { Core } from './core.ts';
import { entriesSize } from './entries.ts';
import { adoptConfiguration, applyConfChange, setObservers } from './membership.ts';
import { isLocalType, isResponseType, isStorageThread, localMessage } from './messages.ts';
import { step, tick } from './step.ts';
import {
  storageAppendMessage,
  storageAppendResponse,
  storageApplyMessage,
  storageApplyResponse,
} from './storage-messages.ts';
import {
  type BasicStatus,
  type ConfChange,
  type ConfState,
  type Entry,
  type HardState,
  type MemberId,
  type Message,
  NONE,
  type ProposalRefusal,
  type RaftConfig,
  RaftError,
  type RaftStatus,
  type Ready,
  type SoftState,
} from './types.ts';

/**
 * One member of a Raft group. Inputs are `step`, `tick` and the request methods; the output is `ready()`.
 * Deterministic: the same inputs in the same order give the same outputs.
 *
 * Synchronous mode: `ready()`, persist, send, apply, `advance()`. Asynchronous mode (`asyncStorageWrites`): the work
 * arrives as MsgStorageAppend and MsgStorageApply messages, each kind processed in order. Deliver their `responses`
 * once the work is durable or applied, and do not call `advance()`.
 *
 * Call `ready()` only if the driver will carry out the returned work.
 */
export class RawNode {
  readonly #core: Core;
  readonly #asyncWrites: boolean;
  #lastSoftState: SoftState;
  #lastHardState: HardState;
  /** Synchronous mode: messages that this node steps itself in `advance()`. */
  #stepsOnAdvance: Message[] = [];

  /** Starts from the state in `config.storage`. Throws `CodedError` CONFIG_INVALID. */
  constructor(config: RaftConfig) {
    checkConfig(config);
    const core = new Core(config);
    const { hardState, confState } = config.storage.initialState();
    adoptConfiguration(core, confState);
    core.term = hardState.term;
    core.vote = hardState.vote;
    // Compacted and applied entries were committed, even if the stored commit index is older: it is not always synced.
    core.log.commitTo(Math.max(hardState.commit, config.applied));
    if (config.applied > 0) core.log.appliedTo(config.applied, 0);
    core.becomeFollower(core.term, NONE);
    config.logger.info(
      `newRaft ${core.id} [peers: [${core.tracker.confState.voters.join(',')}], term: ${core.term}, ` +
        `commit: ${core.log.committed}, applied: ${core.log.applied}, lastindex: ${core.log.lastIndex()}, ` +
        `lastterm: ${core.log.lastTerm()}]`,
    );
    this.#core = core;
    this.#asyncWrites = config.asyncStorageWrites;
    this.#lastSoftState = core.softState();
    this.#lastHardState = core.hardState();
  }

  /** Starts an election, with a pre-vote if configured. Has no effect on a leader or a non-voter. */
  campaign(): void {
    this.#step(localMessage('MsgHup', NONE));
  }

  /** Proposes an entry. Throws `RaftError` proposal-dropped if it was not appended and never will be. */
  propose(data: Uint8Array): void {
    this.proposeAll([data]);
  }

  /** Proposes several entries atomically, with one append to each peer. */
  proposeAll(data: readonly Uint8Array[]): void {
    const entries = data.map((bytes): Entry => ({ term: 0, index: 0, type: 'normal', data: bytes }));
    this.#stepOrThrow(localMessage('MsgProp', this.#core.id, { entries }));
  }

  /**
   * Proposes a configuration change. If another change is not applied yet, or the change does not fit the joint state,
   * an empty entry is appended instead. Throws `RaftError` proposal-dropped, or invalid-conf-change if the change can
   * never be applied.
   */
  proposeConfChange(change: ConfChange): void {
    const type = change.version === 1 ? 'conf-change' : 'conf-change-v2';
    const entry: Entry = { term: 0, index: 0, type, data: encodeConfChange(change) };
    this.#stepOrThrow(localMessage('MsgProp', this.#core.id, { entries: [entry] }));
  }

  /**
   * Handles a message from a peer or a storage thread. The driver must authenticate `message.from`. Throws
   * `RaftError`: step-local-message, step-peer-not-found (a response from an unknown peer) or proposal-dropped.
   */
  step(message: Message): void {
    const fromStorage = isStorageThread(message.from);
    if (isLocalType(message.type) && !fromStorage) {
      throw new RaftError('step-local-message', 'raft: cannot step raft local message');
    }
    const answer = isResponseType(message.type) && !fromStorage;
    if (answer && this.#core.tracker.progress(message.from) === undefined) {
      throw new RaftError('step-peer-not-found', 'raft: cannot step as peer not found');
    }
    this.#stepOrThrow(message);
  }

  /** Advances logical time by one tick. */
  tick(): void {
    tick(this.#core);
  }

  /** Whether `ready()` has work for the driver. */
  hasReady(): boolean {
    const core = this.#core;
    return (
      core.messages.length > 0 ||
      core.messagesAfterAppend.length > 0 ||
      core.readStates.length > 0 ||
      core.log.unstable.hasNextEntries() ||
      core.log.hasNextCommitted(!this.#asyncWrites) ||
      core.log.unstable.nextSnapshot() !== null ||
      this.#changedSoftState() !== null ||
      this.#changedHardState() !== null
    );
  }

  /** Returns all work since the last call. The driver must carry it out. */
  ready(): Ready {
    const core = this.#core;
    const entries = core.log.nextUnstableEntries();
    const hardState = this.#changedHardState();
    const ready = {
      softState: this.#changedSoftState(),
      hardState,
      readStates: core.readStates,
      entries,
      snapshot: core.log.unstable.nextSnapshot(),
      committedEntries: core.log.nextCommitted(!this.#asyncWrites),
      messages: core.messages,
      // A lost commit index is learned again from the leader; term, vote and entries must be durable (thesis §3.8).
      mustSync:
        entries.length > 0 ||
        core.term !== this.#lastHardState.term ||
        core.vote !== this.#lastHardState.vote,
    };
    if (this.#asyncWrites) this.#addStorageMessages(ready);
    else this.#addSynchronousMessages(ready);
    this.#accept(ready);
    return ready;
  }

  #addStorageMessages(ready: Ready & { readonly messages: Message[] }): void {
    const append = storageAppendMessage(this.#core, ready);
    if (append !== null) ready.messages.push(append);
    const apply = storageApplyMessage(this.#core, ready.committedEntries);
    if (apply !== null) ready.messages.push(apply);
  }

  #addSynchronousMessages(ready: Ready & { readonly messages: Message[] }): void {
    const core = this.#core;
    assert(this.#stepsOnAdvance.length === 0, 'each Ready is followed by advance() before the next');
    for (const message of core.messagesAfterAppend) {
      if (message.to === core.id) this.#stepsOnAdvance.push(message);
      else ready.messages.push(message);
    }
    const stable = storageAppendResponse(core, ready.snapshot);
    if (stable !== null) this.#stepsOnAdvance.push(stable);
    if (ready.committedEntries.length > 0) {
      this.#stepsOnAdvance.push(storageApplyResponse(core, ready.committedEntries));
    }
  }

  #accept(ready: Ready): void {
    const core = this.#core;
    if (ready.softState !== null) this.#lastSoftState = ready.softState;
    if (ready.hardState !== null) this.#lastHardState = ready.hardState;
    core.readStates = [];
    core.messages = [];
    core.messagesAfterAppend = [];
    core.log.unstable.acceptInProgress();
    const last = ready.committedEntries[ready.committedEntries.length - 1];
    if (last !== undefined) {
      core.log.acceptApplying(last.index, entriesSize(ready.committedEntries), !this.#asyncWrites);
    }
  }

  /** Synchronous mode: reports that the work of the last `ready()` is done. */
  advance(): void {
    assert(!this.#asyncWrites, 'advance() belongs to the synchronous mode');
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    for (const message of steps) this.#step(message);
  }

  /**
   * Applies a committed configuration change. Call it for each change, in log order. Throws `RaftError` if it does not
   * fit.
   */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.#core, change);
  }

  /** Requests a leadership transfer to `transferee`. It can fail silently: check who leads. */
  transferLeader(transferee: MemberId): void {
    this.#step(localMessage('MsgTransferLeader', transferee));
  }

  /**
   * Reports that the leader is gone, so that pre-votes are granted at once. Has no effect on a leader or with
   * lease-based reads.
   */
  forgetLeader(): void {
    this.#step(localMessage('MsgForgetLeader', NONE));
  }

  /**
   * Requests a read index. The answer arrives in `readStates` with the same context, or can be lost: retry after a
   * while. The context must be unique in the cluster.
   */
  readIndex(context: Uint8Array): void {
    this.#step(localMessage('MsgReadIndex', NONE, { context }));
  }

  /** Reports that a message to this peer was probably lost. */
  reportUnreachable(id: MemberId): void {
    this.#step(localMessage('MsgUnreachable', id));
  }

  /** Reports the end of a snapshot transfer. A failed transfer must be reported, or the peer receives nothing more. */
  reportSnapshot(id: MemberId, ok: boolean): void {
    this.#step(localMessage('MsgSnapStatus', id, { reject: !ok }));
  }

  /** Sets the non-members to which this node replicates while it leads. Its own id and members are ignored. */
  setObservers(ids: ReadonlySet<MemberId>): void {
    setObservers(this.#core, ids);
  }

  /** Returns the complete status; on a leader, the cost grows with the number of peers. */
  status(): RaftStatus {
    const core = this.#core;
    const peers = core.role === 'leader' ? core.tracker.ids : [];
    return {
      id: core.id,
      hardState: core.hardState(),
      softState: core.softState(),
      applied: core.log.applied,
      confState: core.tracker.confState,
      leadTransferee: core.leadTransferee,
      peers: peers.flatMap((id) => core.tracker.progress(id)?.status(id) ?? []),
    };
  }

  /** Returns the part of the status that is cheap to compute. */
  basicStatus(): BasicStatus {
    const core = this.#core;
    return {
      id: core.id,
      term: core.term,
      vote: core.vote,
      commit: core.log.committed,
      leader: core.leader,
      role: core.role,
      applied: core.log.applied,
      lastIndex: core.log.lastIndex(),
      lastTerm: core.log.lastTerm(),
      leadTransferee: core.leadTransferee,
      committedInOwnTerm: core.role === 'leader' && core.committedInOwnTerm(),
    };
  }

  /** The known leader, or `NONE`. */
  get leader(): MemberId {
    return this.#core.leader;
  }

  /** For tests: overrides the timeout until the next term or role change. */
  get randomizedElectionTicks(): number {
    return this.#core.randomizedElectionTicks;
  }

  set randomizedElectionTicks(ticks: number) {
    this.#core.randomizedElectionTicks = ticks;
  }

  #changedSoftState(): SoftState | null {
    const { leader, role } = this.#core;
    const isUnchanged = leader === this.#lastSoftState.leader && role === this.#lastSoftState.role;
    return isUnchanged ? null : { leader, role };
  }

  #changedHardState(): HardState | null {
    const { term, vote, log } = this.#core;
    const last = this.#lastHardState;
    const isUnchanged = term === last.term && vote === last.vote && log.committed === last.commit;
    return isUnchanged ? null : { term, vote, commit: log.committed };
  }

  #step(message: Message): ProposalRefusal | null {
    return step(this.#core, message);
  }

  #stepOrThrow(message: Message): void {
    const refusal = this.#step(message);
    if (refusal === null) return;
    const text =
      refusal === 'invalid-conf-change' ? 'raft: conf change cannot be applied' : 'raft proposal dropped';
    throw new RaftError(refusal, text);
  }
}
