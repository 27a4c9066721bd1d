import { assert } from '../base/assert.ts';
import { defaultSettings } from '../base/config.ts';
import { Listeners } from '../base/listeners.ts';
import { LostEntriesError, type MemberId } from '../raft/index.ts';
import type { AppliedMark } from '../store/state-store.ts';
import { Activity } from './activity.ts';
import type { EngineHandle, EngineOptions } from './engine-options.ts';
import { engineStatus } from './engine-status.ts';
import { foundedBy, type Member } from './formats/members.ts';
import { encodeFrame } from './formats/peer-frames.ts';
import { Inbox } from './inbox.ts';
import { Leadership } from './leadership.ts';
import { Membership } from './membership/membership.ts';
import { Links } from './peers/links.ts';
import { GossipBus } from './peers/peer-bus.ts';
import { PeerStreamRouter } from './peers/peer-stream-router.ts';
import { StorageReporter } from './peers/storage-reporter.ts';
import { pollUntil } from './poll-until.ts';
import type {
  AppliedEvents,
  ChangeOutcome,
  Engine,
  EngineStatus,
  MemberChange,
  Outcome,
} from './ports/engine.ts';
import { type RebuildingEngine, StateRebuilder } from './repair/state-rebuilder.ts';
import { StateVerifier } from './repair/state-verifier.ts';
import type { AppliedSlice } from './replica/applier.ts';
import type { CoreStart } from './replica/driver.ts';
import { type KeptLog, observerCore, recoverCore, writeFounding } from './replica/recovery.ts';
import { Replica } from './replica/replica.ts';
import { Proposals } from './requests/proposals.ts';
import { Reads } from './requests/reads.ts';
import { Scheduler } from './scheduler.ts';
import { markUnusable } from './storage/data-directory.ts';
import { DiskSpaceMonitor } from './storage/disk-space.ts';
import { lostError, removedError } from './storage/identity.ts';

export type { EngineHandle, EngineOptions };

/** How long a clean stop waits for pending proposals after the hand-over. */
const SETTLE_TIMEOUT_MS = 500;

/** Creates the engine of one node: a member of a Raft group, or a node that is about to join one. */
export function createEngine<Result, Event>(
  options: EngineOptions<Result, Event>,
): EngineHandle<Result, Event> {
  const engine = new RaftEngine(options);
  return {
    engine,
    bus: engine.bus,
    streams: engine.streams,
    start: () => engine.start(),
    counters: () => Object.fromEntries(engine.dropped),
  };
}

class RaftEngine<Result, Event> implements Engine<Result, Event>, RebuildingEngine {
  readonly node: number;
  readonly bus: GossipBus;
  readonly streams: PeerStreamRouter;
  /** Dropped frames and messages, by reason. */
  readonly dropped = new Map<string, number>();
  readonly #options: EngineOptions<Result, Event>;
  readonly #self: MemberId;
  readonly #links = new Links();
  readonly #scheduler: Scheduler;
  readonly #activity: Activity;
  readonly #leadership: Leadership;
  readonly #proposals: Proposals<Result>;
  readonly #reads: Reads;
  readonly #diskSpace: DiskSpaceMonitor;
  readonly #rebuilder: StateRebuilder;
  readonly #verifier: StateVerifier;
  readonly #membership: Membership;
  readonly #inbox: Inbox;
  readonly #storageReporter: StorageReporter;
  readonly #onApplied = new Listeners<[applied: AppliedEvents<Event>]>();
  readonly #onReset = new Listeners<[index: number]>();
  readonly #onMembers = new Listeners<[]>();
  readonly #onLeader = new Listeners<[leader: number | null]>();
  readonly onApplied: Engine<Result, Event>['onApplied'] = (listener) => this.#onApplied.add(listener);
  readonly onReset: Engine<Result, Event>['onReset'] = (listener) => this.#onReset.add(listener);
  readonly onMembers: Engine<Result, Event>['onMembers'] = (listener) => this.#onMembers.add(listener);
  readonly onLeader: Engine<Result, Event>['onLeader'] = (listener) => this.#onLeader.add(listener);
  readonly #countDropped = (reason: string): void => {
    this.dropped.set(reason, (this.dropped.get(reason) ?? 0) + 1);
  };
  /** Null while this node takes no part. */
  #replica: Replica<Result, Event> | null = null;
  #phase: 'new' | 'running' | 'stopping' | 'stopped' = 'new';
  #failed = false;
  #stopping: Promise<void> | null = null;
  #startCommitIndex: number | null = null;

  constructor(options: EngineOptions<Result, Event>) {
    const { node, clock, random, transport, identity, timings = defaultSettings.timings } = options;
    this.node = node;
    this.#options = options;
    const self = identity.incarnation;
    this.#self = self;
    const links = this.#links;
    const bootId = random.below(2 ** 32);
    const replica = (): Replica<Result, Event> | null => this.#replica;
    const directory = (): Replica<Result, Event>['directory'] | null => this.#replica?.directory ?? null;
    const wake = (): void => this.#scheduler.wake();
    const fatal = (error: unknown): void => this.fatal(error);
    this.#activity = new Activity({
      self,
      clock,
      timings,
      replica,
      waiting: () => this.#waiting,
      askLeader: () => void this.barrier().catch(() => undefined),
      onActive: () => this.#scheduler.endLongTick(),
    });
    this.#scheduler = new Scheduler({
      clock,
      tickMs: timings.tickMs,
      defer: options.defer,
      onWake: () => this.#guard(() => this.#run()),
      onTick: () => this.#guard(() => this.#tick()),
      isIdle: () => this.#activity.isIdle,
    });
    this.bus = new GossipBus(links, transport);
    this.#storageReporter = new StorageReporter(transport, links, this.#countDropped);
    this.streams = new PeerStreamRouter(transport, replica);
    const onChange = (leader: number | null): void => this.#onLeader.notify(leader);
    this.#leadership = new Leadership({ node, self, clock, links, replica, onChange });
    this.#proposals = new Proposals<Result>({
      member: self,
      bootId,
      clock,
      route: () => this.#leadership.route(),
      append: (proposals) => this.#replica?.append(proposals) ?? false,
      forward: (to, term, proposals) =>
        transport.send(to, 'bulk', encodeFrame({ kind: 'propose', term, bootId, proposals })),
      isLowOnSpace: () => this.#diskSpace.isMajorityLow,
      wake,
    });
    this.#reads = new Reads({ member: self, bootId, clock, replica, wake });
    this.#diskSpace = new DiskSpaceMonitor({
      ...options,
      self,
      directory,
      isLeader: () => this.#leadership.leader === node,
      transferLeader: (mayLead) => this.#replica?.transferToHealthy(mayLead),
      report: (isLowOnSpace) => this.#storageReporter.update({ isLowOnSpace }),
    });
    this.#rebuilder = new StateRebuilder({ ...options, links, engine: this });
    this.#verifier = new StateVerifier({
      ...options,
      self,
      links,
      directory,
      rebuilder: this.#rebuilder,
      leader: () => this.#leadership.leader,
      handOver: () => this.handOver(),
      barrier: () => this.barrier(),
      fatal,
    });
    this.#membership = new Membership({
      ...options,
      incarnation: self,
      bootId,
      nodes: options.cluster.nodes,
      links,
      timings,
      activity: this.#activity,
      replica,
      directory: () => directory() ?? this.#rebuilder.directory,
      route: () => this.#leadership.route(),
      join: (how, members) => this.#join(how, members),
      observe: (leader) => this.#observe(leader),
      fatal,
      countDropped: this.#countDropped,
    });
    this.#inbox = new Inbox({
      bootId,
      links,
      transport,
      replica,
      proposals: this.#proposals,
      membership: this.#membership,
      activity: this.#activity,
      bus: this.bus,
      diskSpace: this.#diskSpace,
      verifier: this.#verifier,
      rebuilder: this.#rebuilder,
      storageReporter: this.#storageReporter,
      wake,
      countDropped: this.#countDropped,
    });
  }

  async start(): Promise<void> {
    const { machine, store, transport, identity, cluster, discarded, isLoaded } = this.#options;
    if (identity.removed) throw removedError(this.node);
    if (identity.lost !== null) throw lostError(this.node, identity.lost);
    const found = await recoverCore(this.#options);
    if (isLoaded !== true) await machine.load(store.rows(), store.mark?.clusterMs ?? 0);
    transport.onFrame((from, _lane, frame) => this.#guard(() => this.#inbox.receive(from, frame)));
    transport.onLink((peer, up) => this.#guard(() => this.#inbox.linkChanged(peer, up)));
    transport.onStream((from, request) => this.streams.serve(from, request));
    transport.setPeers(cluster.nodes.filter(({ id }) => id !== this.node));
    this.#phase = 'running';
    store.watch({
      damaged: (damage) => this.#verifier.reportDamage(damage),
      failed: (error) => this.fatal(error),
      digest: (index, digest) => {
        this.#verifier.compare(this.#self, index, digest);
        this.#storageReporter.update({ digest: { index, digest } });
      },
    });
    this.#rebuilder.start(found, discarded?.message ?? null);
    this.#diskSpace.start();
    await transport.start();
    this.#scheduler.start();
    this.#membership.admission.evaluate();
  }

  propose(command: Uint8Array, format = 1): Promise<Outcome<Result>> {
    // The format never decreases: the leader that appends the command has reached it, too.
    if (format > (this.#replica?.directory.format ?? 1)) {
      return Promise.resolve({ kind: 'refused', code: 'UNAVAILABLE' });
    }
    // While a proposal waits, the node is active, and the messages about it keep it so.
    if (this.#proposals.waiting === 0) this.#activity.note();
    return this.#proposals.propose(command);
  }

  barrier(patienceMs?: number): Promise<void> {
    this.#activity.note();
    return this.#reads.barrier(patienceMs);
  }

  status(): EngineStatus {
    const { cluster, transport } = this.#options;
    return engineStatus({
      node: this.node,
      self: this.#self,
      nodes: cluster.nodes,
      replica: this.#replica,
      leader: this.#leadership.leader,
      startCommitIndex: this.#startCommitIndex,
      links: this.#links,
      transport,
      admission: this.#membership.admission,
      rebuilder: this.#rebuilder,
      verifier: this.#verifier,
      diskSpace: this.#diskSpace,
    });
  }

  changeMembers(change: MemberChange, tag?: string): Promise<ChangeOutcome> {
    this.#activity.note();
    return this.#membership.change(change, tag);
  }

  transferLeader(node: number | null): Promise<ChangeOutcome> {
    this.#activity.note();
    return this.#membership.transferLeader(node);
  }

  handOver(): Promise<boolean> {
    this.#activity.note();
    return this.#leadership.handOver();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { clock, transport, store, log } = this.#options;
    const wasStarted = this.#phase === 'running';
    this.#phase = 'stopping';
    this.#proposals.refuseNew();
    if (wasStarted) {
      await this.handOver();
      await pollUntil(clock, () => this.#proposals.waiting === 0, SETTLE_TIMEOUT_MS);
    }
    await this.#cease();
    await transport.stop();
    // The seal certifies the end of the log, which is uncertain after a failure or a refused start.
    if (this.#failed || !wasStarted) return await log.close();
    await store.flush();
    await log.seal();
  }

  fatal(error: unknown): void {
    if (this.#phase === 'stopped') return;
    this.#failed = true;
    void this.#cease();
    const { identity, onFatal } = this.#options;
    if (error instanceof LostEntriesError) void markUnusable(identity, this.node, error).then(onFatal);
    else onFatal(error);
  }

  /** Ends all work and answers all callers. Never rejects. */
  async #cease(): Promise<void> {
    this.#phase = 'stopped';
    this.#scheduler.stop();
    this.#proposals.close();
    this.#reads.close();
    this.#membership.close();
    this.#diskSpace.stop();
    this.#rebuilder.stop();
    this.#verifier.stop();
    await this.#replica?.stop();
  }

  #guard(action: () => void): void {
    if (this.#phase === 'stopped') return;
    try {
      action();
    } catch (error) {
      this.fatal(error);
    }
  }

  /** Requests without an answer. */
  get #waiting(): number {
    return this.#proposals.waiting + this.#reads.waiting + this.#membership.waiting;
  }

  #run(): void {
    this.#proposals.flush();
    this.#reads.flush();
    this.#replica?.run();
    this.#leadership.update();
  }

  #tick(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#replica?.tick(nowMs);
    this.#reads.tick(nowMs);
    this.#proposals.expire(nowMs);
    this.#membership.tick(nowMs);
    this.#leadership.tick();
  }

  #join(how: 'found' | 'adopt', members: readonly Member[]): void {
    this.#options.logger.info({ how, members: members.length }, 'joining a new cluster');
    writeFounding(this.#options, foundedBy(members)).then(
      (core) =>
        this.#guard(() => {
          this.#createReplica(core);
          this.#replica?.linkUp();
        }),
      (error) => this.fatal(error),
    );
  }

  #observe(node: number): void {
    this.#options.logger.warn(
      { node },
      'cluster founded without this data directory: following without a vote',
    );
    this.#createReplica(observerCore(this.#options.log));
  }

  #createReplica(core: CoreStart): void {
    const { timings = defaultSettings.timings, compaction = defaultSettings.compaction } = this.#options;
    this.#replica = new Replica<Result, Event>(
      {
        ...this.#options,
        timings,
        compaction,
        diskSpace: this.#diskSpace,
        links: this.#links,
        activity: this.#activity,
        isAwaited: () => this.#waiting > 0 || (this.#options.hasReaders?.(this.node) ?? true),
        isOwn: (tag) => this.#proposals.isOwn(tag),
        ports: {
          applied: (slice) => this.#applied(slice),
          reads: (states) => this.#reads.answered(states),
          leadershipChanged: () => this.#leadershipChanged(),
          membersChanged: () => this.membersChanged(),
          replaced: (mark) => this.#stateReplaced(mark),
          wake: () => this.#scheduler.wake(),
          fatal: (error) => this.fatal(error),
        },
      },
      core,
    );
    this.#replica.start();
    this.membersChanged();
    this.#reads.learnCommitIndex((index) => {
      this.#startCommitIndex = index;
    });
  }

  #applied({ index, term, proposals, events }: AppliedSlice<Result, Event>): void {
    if (events.length > 0) this.#onApplied.notify({ index, events });
    this.#proposals.applied(proposals, term);
    this.#reads.applied();
  }

  #leadershipChanged(): void {
    this.#reads.leaderChanged();
    this.#proposals.leaderChanged();
    this.#membership.leaderChanged();
    this.#leadership.update();
  }

  #stateReplaced({ index, term }: AppliedMark): void {
    this.#proposals.snapshotInstalled(term);
    this.#onReset.notify(index);
    this.#reads.applied();
  }

  membersChanged(): void {
    this.#membership.admission.membersChanged();
    this.#onMembers.notify();
  }

  async withdraw(): Promise<KeptLog> {
    const replica = this.#replica;
    assert(replica !== null, 'only a node that takes part can withdraw');
    this.#replica = null;
    this.#leadershipChanged();
    return await replica.leave();
  }

  enter(core: CoreStart): void {
    this.#guard(() => this.#createReplica(core));
  }

  stateRebuilt(mark: AppliedMark): void {
    this.#verifier.reset();
    this.#storageReporter.update({ digest: null });
    this.#guard(() => this.#stateReplaced(mark));
  }
}
