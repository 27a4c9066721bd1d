/** Creates the parts of an engine that exist as long as the node runs, and connects them. The replica comes and goes. */
import { defaultSettings } from '../base/config.ts';
import { Activity } from './activity.ts';
import { DiskSpeedMonitor } from './disk-speed.ts';
import type { EngineOptions } from './engine-options.ts';
import type { Member } from './formats/members.ts';
import { encodeFrame } from './formats/peer-frames.ts';
import { Inbox } from './inbox.ts';
import { Leadership } from './leadership.ts';
import { LoneStop } from './lone-stop.ts';
import { Membership } from './membership/membership.ts';
import { Links } from './peers/links.ts';
import { GossipBus } from './peers/peer-bus.ts';
import { PeerStreamRouter } from './peers/peer-stream-router.ts';
import { StorageReporter } from './peers/storage-reporter.ts';
import type { Engine } from './ports/engine.ts';
import { type RebuildingEngine, StateRebuilder } from './repair/state-rebuilder.ts';
import { StateVerifier } from './repair/state-verifier.ts';
import type { Replica } from './replica/replica.ts';
import { Proposals } from './requests/proposals.ts';
import { Reads } from './requests/reads.ts';
import { Scheduler } from './scheduler.ts';
import { StallWatch } from './stall-watch.ts';
import { StateWriteWatch } from './state-write-watch.ts';
import { DiskSpaceMonitor } from './storage/disk-space.ts';

/** What the parts need from the engine. */
export interface PartsHost<Result, Event> {
  readonly engine: RebuildingEngine & Pick<Engine<Result, Event>, 'barrier' | 'handOver'>;
  readonly replica: () => Replica<Result, Event> | null;
  readonly run: () => void;
  readonly tick: () => void;
  readonly join: (how: 'found' | 'adopt', members: readonly Member[]) => void;
  readonly observe: (leader: number) => void;
  readonly leaderChanged: (leader: number | null) => void;
  readonly stalled: () => void;
}

export class EngineParts<Result, Event> {
  /** Dropped frames and messages, by reason. */
  readonly dropped = new Map<string, number>();
  readonly links = new Links();
  readonly bus: GossipBus;
  readonly streams: PeerStreamRouter;
  readonly scheduler: Scheduler;
  readonly activity: Activity;
  readonly leadership: Leadership;
  readonly proposals: Proposals<Result>;
  readonly reads: Reads;
  readonly diskSpace: DiskSpaceMonitor;
  readonly diskSpeed: DiskSpeedMonitor;
  readonly stateWrites: StateWriteWatch;
  readonly stall: StallWatch;
  readonly rebuilder: StateRebuilder;
  readonly verifier: StateVerifier;
  readonly membership: Membership;
  readonly inbox: Inbox;
  readonly storageReporter: StorageReporter;
  readonly loneStop: LoneStop;
  #hasGivenUp = false;

  constructor(options: EngineOptions<Result, Event>, host: PartsHost<Result, Event>) {
    const { node, clock, random, transport, identity, timings = defaultSettings.timings } = options;
    const { engine, replica } = host;
    const self = identity.incarnation;
    const links = this.links;
    const bootId = random.below(2 ** 32);
    const directory = (): Replica<Result, Event>['directory'] | null => replica()?.directory ?? null;
    const wake = (): void => this.scheduler.wake();
    const fatal = (error: unknown): void => engine.fatal(error);
    const countDropped = (reason: string): void => {
      this.dropped.set(reason, (this.dropped.get(reason) ?? 0) + 1);
    };
    this.activity = new Activity({
      self,
      clock,
      timings,
      replica,
      waiting: () => this.waiting,
      askLeader: () => void engine.barrier().catch(() => undefined),
      onActive: () => this.scheduler.endLongTick(),
    });
    this.scheduler = new Scheduler({
      clock,
      tickMs: timings.tickMs,
      defer: options.defer,
      onWake: host.run,
      onTick: host.tick,
      isIdle: () => this.activity.isIdle,
    });
    this.bus = new GossipBus(links, transport);
    this.storageReporter = new StorageReporter(transport, links, countDropped);
    this.streams = new PeerStreamRouter(transport, replica);
    this.leadership = new Leadership({ node, self, clock, links, replica, onChange: host.leaderChanged });
    this.diskSpeed = new DiskSpeedMonitor({ ...options, timings, replica });
    this.stateWrites = new StateWriteWatch({
      ...options,
      replica,
      isLogHanging: () => this.diskSpeed.isHanging,
    });
    this.stall = new StallWatch({ ...options, self, replica, onStall: host.stalled });
    this.proposals = new Proposals<Result>({
      member: self,
      bootId,
      clock,
      timings,
      route: () => this.leadership.route(),
      append: (proposals) => replica()?.append(proposals) ?? false,
      forward: (to, term, proposals) =>
        transport.send(to, 'bulk', encodeFrame({ kind: 'propose', term, bootId, proposals })),
      isLowOnSpace: () => this.diskSpace.isMajorityLow,
      gapMs: options.proposalGapMs,
      wake,
    });
    this.reads = new Reads({ member: self, bootId, clock, replica, wake });
    this.diskSpace = new DiskSpaceMonitor({
      ...options,
      self,
      directory,
      isLeader: () => this.leadership.leader === node,
      transferLeader: (mayLead) => replica()?.transferToHealthy(mayLead),
      report: (isLowOnSpace) => this.storageReporter.update({ isLowOnSpace }),
    });
    this.rebuilder = new StateRebuilder({ ...options, links, engine });
    this.verifier = new StateVerifier({
      ...options,
      self,
      links,
      directory,
      rebuilder: this.rebuilder,
      leader: () => this.leadership.leader,
      handOver: () => engine.handOver(),
      barrier: () => engine.barrier(),
      fatal,
    });
    this.membership = new Membership({
      ...options,
      incarnation: self,
      bootId,
      nodes: options.cluster.nodes,
      links,
      timings,
      activity: this.activity,
      replica,
      directory: () => directory() ?? this.rebuilder.directory,
      route: () => this.leadership.route(),
      join: host.join,
      observe: host.observe,
      onRemoved: (error) => {
        this.#giveUp();
        options.onRemoved(error);
      },
      fatal,
      countDropped,
    });
    this.loneStop = new LoneStop({
      self,
      links,
      directory,
      reachesLeader: () => this.leadership.route() !== null,
      onAlone: () => {
        options.logger.info({}, 'stopping without a majority: waiting requests fail');
        this.#giveUp();
      },
    });
    this.inbox = new Inbox({
      bootId,
      links,
      transport,
      replica,
      proposals: this.proposals,
      membership: this.membership,
      activity: this.activity,
      stall: this.stall,
      bus: this.bus,
      diskSpace: this.diskSpace,
      verifier: this.verifier,
      rebuilder: this.rebuilder,
      storageReporter: this.storageReporter,
      wake,
      countDropped,
    });
  }

  /** Requests without an answer. */
  get waiting(): number {
    return this.proposals.waiting + this.reads.waiting + this.membership.waiting;
  }

  /** Nobody is left to answer this node's requests. */
  get hasGivenUp(): boolean {
    return this.#hasGivenUp;
  }

  /** Barriers fail with the next tick instead, so that a caller that repeats one cannot block the process. */
  #giveUp(): void {
    this.#hasGivenUp = true;
    this.proposals.close();
    this.membership.close();
  }
}
