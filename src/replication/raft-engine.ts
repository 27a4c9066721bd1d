import { assert } from '../base/assert.ts';
import { defaultSettings } from '../base/config.ts';
import { Listeners } from '../base/listeners.ts';
import { LostEntriesError, type MemberId } from '../raft/index.ts';
import type { AppliedMark } from '../store/state-store.ts';
import type { EngineHandle, EngineOptions } from './engine-options.ts';
import { EngineParts } from './engine-parts.ts';
import { engineStatus } from './engine-status.ts';
import { foundedBy, type Member } from './formats/members.ts';
import { pollUntil } from './poll-until.ts';
import type {
  AppliedEvents,
  ChangeOutcome,
  Engine,
  EngineStatus,
  MemberChange,
  Outcome,
  ProposalSource,
} from './ports/engine.ts';
import type { RebuildingEngine } from './repair/state-rebuilder.ts';
import type { AppliedSlice } from './replica/applier.ts';
import type { CoreStart } from './replica/driver.ts';
import { type KeptLog, observerCore, recoverCore, writeFounding } from './replica/recovery.ts';
import { Replica } from './replica/replica.ts';
import { markUnusable } from './storage/data-directory.ts';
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
    bus: engine.parts.bus,
    streams: engine.parts.streams,
    start: () => engine.start(),
    prepareStop: () => engine.parts.loneStop.begin(),
    counters: () => Object.fromEntries(engine.parts.dropped),
  };
}

class RaftEngine<Result, Event> implements Engine<Result, Event>, RebuildingEngine {
  readonly node: number;
  readonly parts: EngineParts<Result, Event>;
  readonly #options: EngineOptions<Result, Event>;
  readonly #self: MemberId;
  readonly #onApplied = new Listeners<[applied: AppliedEvents<Event>]>();
  readonly #onReset = new Listeners<[index: number]>();
  readonly #onStall = new Listeners<[]>();
  readonly #onMembers = new Listeners<[]>();
  readonly #onLeader = new Listeners<[leader: number | null]>();
  readonly onApplied: Engine<Result, Event>['onApplied'] = (listener) => this.#onApplied.add(listener);
  readonly onReset: Engine<Result, Event>['onReset'] = (listener) => this.#onReset.add(listener);
  readonly onStall: Engine<Result, Event>['onStall'] = (listener) => this.#onStall.add(listener);
  readonly onMembers: Engine<Result, Event>['onMembers'] = (listener) => this.#onMembers.add(listener);
  readonly onLeader: Engine<Result, Event>['onLeader'] = (listener) => this.#onLeader.add(listener);
  /** Null while this node takes no part. */
  #replica: Replica<Result, Event> | null = null;
  #phase: 'new' | 'running' | 'stopping' | 'stopped' = 'new';
  #failed = false;
  #stopping: Promise<void> | null = null;
  #startCommitIndex: number | null = null;

  constructor(options: EngineOptions<Result, Event>) {
    this.node = options.node;
    this.#options = options;
    this.#self = options.identity.incarnation;
    this.parts = new EngineParts(options, {
      engine: this,
      replica: () => this.#replica,
      run: () => this.#guard(() => this.#run()),
      tick: () => this.#guard(() => this.#tick()),
      join: (how, members) => this.#join(how, members),
      observe: (leader) => this.#observe(leader),
      leaderChanged: (leader) => this.#onLeader.notify(leader),
      stalled: () => this.#onStall.notify(),
    });
  }

  async start(): Promise<void> {
    const { machine, store, transport, identity, cluster, discarded, isLoaded } = this.#options;
    if (identity.removed) throw removedError(this.node);
    if (identity.lost !== null) throw lostError(this.node, identity.lost);
    const found = await recoverCore(this.#options);
    if (isLoaded !== true) await machine.load(store.rows(), store.mark?.clusterMs ?? 0);
    transport.onFrame((from, _lane, frame) => this.#guard(() => this.parts.inbox.receive(from, frame)));
    transport.onLink((peer, up) => this.#guard(() => this.parts.inbox.linkChanged(peer, up)));
    transport.onStream((from, request) => this.parts.streams.serve(from, request));
    transport.setPeers(cluster.nodes.filter(({ id }) => id !== this.node));
    this.#phase = 'running';
    store.watch({
      damaged: (damage) => this.parts.verifier.reportDamage(damage),
      failed: (error) => this.fatal(error),
      digest: (index, digest) => {
        this.parts.verifier.compare(this.#self, index, digest);
        this.parts.storageReporter.update({ digest: { index, digest } });
      },
    });
    this.parts.rebuilder.start(found, discarded?.message ?? null);
    this.parts.diskSpace.start();
    await transport.start();
    this.parts.scheduler.start();
    this.parts.membership.admission.evaluate();
  }

  propose(command: Uint8Array, format = 1, source: ProposalSource = null): Promise<Outcome<Result>> {
    // The format never decreases: the leader that appends the command has reached it, too.
    const isTooNew = format > (this.#replica?.directory.format ?? 1);
    if (isTooNew || this.parts.stall.isStalled || this.parts.membership.admission.isOutnumbered) {
      return Promise.resolve({ kind: 'refused', code: 'UNAVAILABLE' });
    }
    // While a proposal waits, the node is active, and the messages about it keep it so.
    if (this.parts.proposals.waiting === 0) this.parts.activity.note();
    return this.parts.proposals.propose(command, source);
  }

  barrier(patienceMs?: number): Promise<void> {
    this.parts.activity.note();
    return this.parts.reads.barrier(patienceMs);
  }

  clusterMs(): number {
    return this.#replica?.clusterMs ?? 0;
  }

  status(): EngineStatus {
    const { cluster, transport } = this.#options;
    return engineStatus({
      node: this.node,
      self: this.#self,
      nodes: cluster.nodes,
      replica: this.#replica,
      leader: this.parts.leadership.leader,
      startCommitIndex: this.#startCommitIndex,
      links: this.parts.links,
      transport,
      admission: this.parts.membership.admission,
      rebuilder: this.parts.rebuilder,
      verifier: this.parts.verifier,
      diskSpace: this.parts.diskSpace,
      diskSpeed: this.parts.diskSpeed,
      stateWrites: this.parts.stateWrites,
      stall: this.parts.stall,
    });
  }

  changeMembers(change: MemberChange, tag?: string): Promise<ChangeOutcome> {
    this.parts.activity.note();
    return this.parts.membership.change(change, tag);
  }

  transferLeader(node: number | null): Promise<ChangeOutcome> {
    this.parts.activity.note();
    return this.parts.membership.transferLeader(node);
  }

  handOver(): Promise<boolean> {
    this.parts.activity.note();
    return this.parts.leadership.handOver();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { clock, transport, store, log } = this.#options;
    const wasStarted = this.#phase === 'running';
    this.#phase = 'stopping';
    this.parts.proposals.refuseNew();
    if (wasStarted) {
      await this.handOver();
      await pollUntil(clock, () => this.parts.proposals.waiting === 0, SETTLE_TIMEOUT_MS);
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
    this.parts.scheduler.stop();
    this.parts.proposals.close();
    this.parts.reads.close();
    this.parts.membership.close();
    this.parts.diskSpace.stop();
    this.parts.rebuilder.stop();
    this.parts.verifier.stop();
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

  #run(): void {
    this.parts.proposals.flush();
    this.parts.reads.flush();
    this.#replica?.run();
    this.parts.leadership.update();
  }

  #tick(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#replica?.tick(nowMs);
    this.parts.diskSpeed.tick(nowMs);
    this.parts.stateWrites.tick(nowMs);
    this.parts.stall.tick(nowMs);
    this.parts.loneStop.tick(nowMs);
    this.parts.reads.tick(nowMs, this.parts.stall.isStalled || this.parts.hasGivenUp);
    this.parts.proposals.tick(nowMs);
    this.parts.membership.tick(nowMs);
    this.parts.leadership.tick();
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
        diskSpace: this.parts.diskSpace,
        links: this.parts.links,
        activity: this.parts.activity,
        isAwaited: () => this.parts.waiting > 0 || (this.#options.hasReaders?.(this.node) ?? true),
        isOwn: (tag) => this.parts.proposals.isOwn(tag),
        ports: {
          applied: (slice) => this.#applied(slice),
          reads: (states) => this.parts.reads.answered(states),
          leadershipChanged: () => this.#leadershipChanged(),
          membersChanged: () => this.membersChanged(),
          replaced: (mark) => this.#stateReplaced(mark),
          wake: () => this.parts.scheduler.wake(),
          fatal: (error) => this.fatal(error),
        },
      },
      core,
    );
    this.#replica.start();
    this.membersChanged();
    this.parts.reads.learnCommitIndex((index) => {
      this.#startCommitIndex = index;
    });
  }

  #applied({ index, term, proposals, events }: AppliedSlice<Result, Event>): void {
    if (events.length > 0) this.#onApplied.notify({ index, events });
    this.parts.proposals.applied(proposals, term);
    this.parts.reads.applied();
  }

  #leadershipChanged(): void {
    this.parts.reads.leaderChanged();
    this.parts.proposals.leaderChanged();
    this.parts.membership.leaderChanged();
    this.parts.leadership.update();
  }

  #stateReplaced({ index, term }: AppliedMark): void {
    this.parts.proposals.snapshotInstalled(term);
    this.#onReset.notify(index);
    this.parts.reads.applied();
  }

  membersChanged(): void {
    this.parts.membership.admission.membersChanged();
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
    this.parts.verifier.reset();
    this.parts.storageReporter.update({ digest: null });
    this.#guard(() => this.#stateReplaced(mark));
  }
}
