import {
  type BasicStatus,
  type ConfChange,
  type MemberId,
  type Message,
  NONE,
  type RaftStatus,
  type Snapshot,
  type SoftState,
} from '../../raft/index.ts';
import type { AppliedMark } from '../../store/state-store.ts';
import { encodeEnvelope, type ProposalTag } from '../formats/envelope.ts';
import { type Directory, votersOf } from '../formats/members.ts';
import { defaultFormats } from '../formats/versions.ts';
import { FastestQuorum } from '../peers/fastest-quorum.ts';
import { PeerOutbox } from '../peers/peer-outbox.ts';
import type { PeerIdentity } from '../ports/peer-transport.ts';
import { AcknowledgementGate } from './acknowledgement-gate.ts';
import { Applier, type ApplierPorts } from './applier.ts';
import { BlockingWrites } from './blocking-writes.ts';
import { ClockStamps } from './clock-stamps.ts';
import { Compaction } from './compaction.ts';
import { type CoreStart, Driver } from './driver.ts';
import { ElectionHints } from './election-hints.ts';
import { ElectionPace } from './election-pace.ts';
import type { PendingWrites } from './pending-writes.ts';
import type { KeptLog } from './recovery.ts';
import type { ReplicaOptions, ReplicaPorts } from './replica-options.ts';
import { loadCopy, storeCopy } from './snapshot-install.ts';
import { SnapshotReceiver, SnapshotSender } from './snapshot-transfer.ts';
import { SpoolKeeper } from './spool-keeper.ts';
import { Successors } from './successors.ts';

/** One running member of a cluster: the Raft core with its log, state machine, outgoing messages and snapshots. */
export class Replica<Result, Event> {
  readonly #options: ReplicaOptions<Result, Event>;
  readonly #ports: ReplicaPorts<Result, Event>;
  readonly #driver: Driver;
  readonly #applier: Applier<Result, Event>;
  readonly #outbox: PeerOutbox;
  readonly #quorum: FastestQuorum;
  readonly #blocking: BlockingWrites;
  readonly #pace: ElectionPace;
  readonly #hints: ElectionHints;
  readonly #stamps: ClockStamps;
  readonly #compaction: Compaction;
  readonly #keeper: SpoolKeeper;
  readonly #gate = new AcknowledgementGate(() =>
    this.#driver.memoryLog.bytes(this.appliedIndex + 1, this.status().commit + 1),
  );
  readonly #receiver: SnapshotReceiver;
  readonly #successors: Successors;
  readonly sender: SnapshotSender;

  constructor(options: ReplicaOptions<Result, Event>, found: CoreStart) {
    const { clock, random, timings, store, transport, links, logger, log, identity } = options;
    this.#options = options;
    this.#ports = options.ports;
    const mark = store.mark ?? { index: 0, term: 0, wallMs: 0, clusterMs: 0, engine: new Uint8Array(0) };
    this.#stamps = new ClockStamps(clock);
    this.#stamps.observe(mark.clusterMs);
    this.#quorum = new FastestQuorum(identity.incarnation, () => this.directory.conf);
    this.#outbox = new PeerOutbox({
      transport,
      links,
      clock: { after: (delayMs, action) => clock.after(delayMs, () => this.#guard(action)) },
      quorum: this.#quorum,
      lost: (message) => this.#lost(message),
      defer: (action) => options.defer(() => this.#guard(action)),
      hasReaders: options.hasReaders ?? (() => true),
    });
    this.#keeper = new SpoolKeeper({
      ...options,
      memoryLog: () => this.#driver.memoryLog,
      peers: () => this.#driver.fullStatus().peers.filter(({ id }) => id !== identity.incarnation),
      snapshotIndex: (member) => this.sender.indexFor(member),
    });
    const { spool } = this.#keeper;
    this.#driver = new Driver(
      { member: identity.incarnation, timings, log, spool, random, logger, ports: this.#driverPorts() },
      found,
    );
    this.#stamps.observeEntries(found.entries, this.#driver.status());
    this.#applier = this.#makeApplier(mark);
    this.#blocking = new BlockingWrites({
      clock,
      self: identity.incarnation,
      driver: this.#driver,
      conf: () => this.directory.conf,
      isUnusedFollower: () => this.#isUnusedFollower(),
    });
    this.#pace = new ElectionPace(this.#driver, timings);
    this.#hints = new ElectionHints({
      clock,
      random,
      timings,
      self: identity.incarnation,
      driver: this.#driver,
      pace: this.#pace,
      voters: () => votersOf(this.directory),
      campaign: () => this.#guard(() => this.#driver.campaign()),
    });
    this.#successors = new Successors({
      ...options,
      self: identity.incarnation,
      peers: () => this.#driver.fullStatus().peers,
      firstIndex: () => this.#driver.memoryLog.firstIndex(),
      directory: () => this.directory,
    });
    this.sender = this.#makeSender();
    this.#receiver = this.#makeReceiver();
    const bytes = found.entries.reduce((sum, entry) => sum + entry.data.length, 0);
    this.#compaction = this.#makeCompaction(bytes);
  }

  #driverPorts(): ConstructorParameters<typeof Driver>[0]['ports'] {
    return {
      send: (messages) => this.#send(messages),
      apply: (message) => this.#applier.enqueue(message, this.#isUnusedFollower()),
      reads: (states) => this.#ports.reads(states),
      roleChanged: (state) => this.#roleChanged(state),
      mayBlock: (entries) => this.#blocking.mayBlock(entries),
      appended: (bytes) => this.#compaction.appended(bytes),
      install: (snapshot) => storeCopy(this.#options, this.#applier, this.#receiver, snapshot),
      installed: () => loadCopy(this.#options, (mark) => this.#replaced(mark)),
      newestSnapshot: () => this.#newestSnapshot(),
      wake: () => this.#ports.wake(),
      fatal: (error) => this.#ports.fatal(error),
    };
  }

  #makeApplier(mark: AppliedMark): Applier<Result, Event> {
    const { machine, store, clock, defer, isOwn, formats = defaultFormats } = this.#options;
    const ports: ApplierPorts<Result, Event> = {
      applied: (slice) => this.#ports.applied(slice),
      applyConfChange: (change) => this.#driver.applyConfChange(change),
      installingIndex: () => this.#driver.installingIndex,
      membersChanged: (directory) => this.#ports.membersChanged(directory),
      release: (responses) => this.#driver.release(responses),
      fatal: (error) => this.#ports.fatal(error),
    };
    return new Applier({ machine, store, clock, defer, isOwn, newestFormat: formats.newest, ports }, mark);
  }

  #makeSender(): SnapshotSender {
    const { store, clock } = this.#options;
    return new SnapshotSender({
      store,
      clock,
      peer: (member) => this.#driver.fullStatus().peers.find(({ id }) => id === member),
      failed: (member) => this.#driver.reportSnapshot(member, false),
    });
  }

  #makeReceiver(): SnapshotReceiver {
    const { transport, store, logger } = this.#options;
    return new SnapshotReceiver({
      transport,
      store,
      logger,
      appliedIndex: () => this.#applier.mark.index,
      isInstalling: () => this.#driver.installingIndex !== null,
      step: (message) => {
        this.#guard(() => {
          this.#driver.step(message);
          this.#driver.drain();
        });
        return this.#driver.installingIndex === message.snapshot?.meta.index;
      },
    });
  }

  #makeCompaction(bytes: number): Compaction {
    const options = {
      settings: this.#options.compaction,
      store: this.#options.store,
      firstIndex: () => this.#driver.memoryLog.firstIndex(),
      appliedIndex: () => this.#applier.mark.index,
      compact: async (index: number) => {
        await this.#keeper.keep(index, this.#options.clock.monotonicMs());
        await this.#driver.compact(index, this.#applier.mark.engine);
      },
      fatal: (error: unknown) => this.#ports.fatal(error),
    };
    return new Compaction(options, bytes);
  }

  get leader(): MemberId {
    return this.#driver.leader;
  }

  get directory(): Directory {
    return this.#applier.directory;
  }

  get appliedIndex(): number {
    return this.#applier.mark.index;
  }

  get clusterMs(): number {
    return this.#stamps.clusterMs;
  }

  get writes(): PendingWrites {
    return this.#driver.writes;
  }

  status(): BasicStatus {
    return this.#driver.status();
  }

  fullStatus(): RaftStatus {
    return this.#driver.fullStatus();
  }

  /** Handles a message of a peer's core. Returns false if the peer may not send it. */
  receive(message: Message, from: PeerIdentity): boolean {
    if (message.from !== from.incarnation || message.to !== this.#options.identity.incarnation) return false;
    this.#successors.heard(from.incarnation);
    this.#hints.heard(from.incarnation);
    if (this.#hints.withholds(message) || this.#pace.withholds(message)) return true;
    this.#hints.checkDeposed(message);
    // Without disk space, treat the message as lost: the leader repeats it.
    // A new leader's empty entry is as small as a vote, and reads wait for it.
    const needsSpace = message.entries.some(({ data }) => data.length > 0) || message.snapshot !== null;
    if (needsSpace && !this.#options.diskSpace.acceptsEntries) return true;
    // A snapshot that this node does not need goes to the core, which tells the leader so.
    if (message.type === 'MsgSnap' && (message.snapshot?.meta.index ?? 0) > this.#driver.status().commit) {
      this.#receiver.announced(message, from.node);
      return true;
    }
    const taken = this.#driver.step(message);
    if (message.entries.length > 0) this.#stamps.observeEntries(message.entries, this.#driver.status());
    if (taken) {
      this.#pace.observe(message);
      this.#hints.observe(message);
    }
    if (message.type === 'MsgAppResp' && !message.reject)
      this.#quorum.acknowledged(message.from, message.index);
    return taken;
  }

  /** Appends proposals of one member to this node's log. False: certainly not appended. */
  append(proposals: readonly { readonly tag: ProposalTag; readonly command: Uint8Array }[]): boolean {
    const { role, term } = this.#driver.status();
    if (role !== 'leader' || !this.#options.diskSpace.acceptsProposals) return false;
    this.#stamps.continueWallTime(term, this.#driver.memoryLog, this.#applier.mark);
    const time = this.#stamps.stamp();
    const taken = this.#driver.propose(
      proposals.map(({ tag, command }) => encodeEnvelope(tag, time, command)),
    );
    const member = proposals[0]?.tag.member ?? NONE;
    if (taken && member !== this.#options.identity.incarnation)
      this.#outbox.expectCommit(member, this.#driver.status().lastIndex);
    return taken;
  }

  proposeConfChange(change: ConfChange): boolean {
    return this.#driver.proposeConfChange(change);
  }

  /** Null if the member was not heard on its current link. */
  lastReceivedMs(member: MemberId): number | null {
    return this.#successors.lastReceivedMs(member);
  }

  readIndex(context: Uint8Array): void {
    this.#driver.readIndex(context);
  }

  setObservers(members: ReadonlySet<MemberId>): void {
    this.#driver.setObservers(members);
  }

  /** Does all pending work. */
  run(): void {
    if (!this.#isUnusedFollower()) this.#applier.run();
    this.#driver.drain();
    const due = this.#gate.takeDue();
    if (due !== null) this.#outbox.add([due]);
    this.#outbox.flush();
    this.#compaction.check();
  }

  /** A follower for which no client waits applies once a tick: that costs less, and does not hold up its next log write. */
  #isUnusedFollower(): boolean {
    const { leader } = this;
    return leader !== NONE && leader !== this.#options.identity.incarnation && !this.#options.isAwaited();
  }

  tick(nowMs: number): void {
    this.#applier.run();
    this.writes.tick();
    if (this.#pace.tick()) {
      this.#driver.tick();
      this.#hints.tick();
    }
    this.#outbox.flushAll();
    this.sender.tick(nowMs);
    this.#keeper.tick(nowMs);
  }

  /** The only voter needs no other node to lead. */
  start(): void {
    const [first, second] = votersOf(this.directory);
    if (second === undefined && first === this.#options.identity.incarnation) this.linkUp();
  }

  /** A link is up: without a leader, there may be a majority now. */
  linkUp(): void {
    this.#hints.linkUp();
  }

  linkDown(member: MemberId): void {
    this.#successors.linkDown(member);
    this.#quorum.reset();
    this.#driver.reportUnreachable(member);
    this.sender.linkDown(member);
    this.#hints.linkDown(member);
  }

  /** Transfers leadership to this voter, or (null) to the most up-to-date one. Returns the new leader, or null if there is none. */
  transferLeader(to: MemberId | null): MemberId | null {
    return this.#transferTo(this.#successors.best(({ id }) => to === null || id === to));
  }

  transferToHealthy(mayLead: (member: MemberId) => boolean): void {
    this.#transferTo(this.#successors.bestHealthy(mayLead));
  }

  alarms(): readonly string[] {
    return this.#receiver.alarms();
  }

  #transferTo(successor: MemberId | null): MemberId | null {
    if (successor === null) return null;
    this.#driver.transferLeader(successor);
    this.#outbox.flushAll();
    return successor;
  }

  /** Once resolved, nothing is written, applied or sent. */
  async stop(): Promise<void> {
    this.#hints.stop();
    this.#outbox.stop();
    this.#receiver.stop();
    this.#applier.stop();
    await Promise.all([this.#driver.stop(), this.#keeper.stop()]);
  }

  /** Stops, and returns the log with term and vote. A leader transfers leadership first. */
  async leave(): Promise<KeptLog> {
    if (this.status().role === 'leader' && this.transferLeader(null) !== null) this.run();
    await this.stop();
    const { hardState, entries, start } = this.#driver.kept();
    return { hardState, entries, start: { ...start, data: this.#applier.mark.engine } };
  }

  #roleChanged(state: SoftState): void {
    const { logger } = this.#options;
    const { term } = this.#driver.status();
    const leader =
      this.directory.members.find(({ incarnation }) => incarnation === state.leader)?.node ?? null;
    logger.info({ role: state.role, term, leader }, 'role');
    if (state.leader !== NONE) this.#hints.leaderElected(state.leader);
    this.#quorum.reset();
    this.#ports.leadershipChanged();
  }

  /** For callbacks outside the engine's own guard. */
  #guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#ports.fatal(error);
    }
  }

  #send(messages: readonly Message[]): void {
    this.#outbox.add(this.#gate.pass(messages));
    for (const { type, to } of messages) if (type === 'MsgSnap') this.sender.announced(to);
  }

  #lost(message: Message): void {
    if (message.type === 'MsgApp') this.#driver.reportUnreachable(message.to);
    if (message.type === 'MsgSnap') this.#driver.reportSnapshot(message.to, false);
  }

  #newestSnapshot(): Snapshot {
    const { index, term, engine } = this.#applier.mark;
    return { meta: { index, term, confState: this.#applier.directory.conf }, data: engine };
  }

  #replaced(mark: AppliedMark): void {
    this.#stamps.observe(mark.clusterMs);
    this.#applier.reset(mark);
    this.#ports.replaced(mark);
  }
}
