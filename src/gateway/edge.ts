/**
 * The gateway without its ports: requests, delivery, and sessions of the native protocol. It opens no sockets, so that simulations run the
 * same code.
 */

import type { Clock } from '../base/clock.ts';
import type { ClusterConfig } from '../base/config.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/prng.ts';
import { encodeProposal, formatOf } from '../chat/commands/proposal-codec.ts';
import type { Command } from '../chat/commands/registry.ts';
import type { ChatEvent, CursorAdvance, Result } from '../chat/vocabulary/types.ts';
import type { ChatView } from '../chat/vocabulary/view.ts';
import { Acknowledger } from '../delivery/acknowledger.ts';
import { Cursors } from '../delivery/cursors.ts';
import { Hub } from '../delivery/hub.ts';
import { Presence } from '../delivery/presence.ts';
import { RecentMessages } from '../delivery/recent-messages.ts';
import { SharedPushes } from '../delivery/shared-pushes.ts';
import { SharedReads } from '../delivery/shared-reads.ts';
import { Watchers } from '../delivery/watchers.ts';
import type { Files } from '../files/files.ts';
import type { NativeEvent, NodeAddress } from '../protocol/native.ts';
import { encodeNative } from '../protocol/native-codec.ts';
import type { Engine, PeerBus } from '../replication/ports/engine.ts';
import type { StateStore } from '../store/state-store.ts';
import { AddressLimits, type Admission } from './connections/address-limits.ts';
import { Counters } from './connections/counters.ts';
import { SharedAddresses } from './connections/shared-addresses.ts';
import type { Delivery } from './connections/subscription.ts';
import { Uploads } from './files/uploads.ts';
import { drainCrowd } from './native/crowd-drain.ts';
import { FlushQueue } from './native/flush-queue.ts';
import { FramePacker } from './native/frame-packer.ts';
import { crowdConnections } from './native/load-notice.ts';
import type { ClusterFacts, NativeDependencies } from './native/native-dependencies.ts';
import { NativeSession } from './native/native-session.ts';
import type { NativeSocket } from './native/native-socket.ts';
import { SharedEvents } from './native/shared-events.ts';
import { SilentNodes } from './native/silent-nodes.ts';
import { Utilization } from './native/utilization.ts';
import { Purger } from './purger.ts';
import { withMaskedDiskErrors } from './reads/disk-errors.ts';
import { limitReads } from './reads/limited-store.ts';
import type { SearchPort } from './reads/message-search.ts';
import { FanOutLimit } from './requests/fan-out-limit.ts';
import type { HookServiceOptions } from './requests/hook-service.ts';
import type { OutboundPorts } from './requests/outbound-service.ts';
import { policyOf } from './requests/policy.ts';
import { SeenRecorder } from './requests/seen-recorder.ts';
import { Service } from './requests/service.ts';
import { SharedFloods } from './requests/shared-floods.ts';
import { WriterPacer } from './requests/writer-pacer.ts';
import { RetentionScheduler } from './retention-scheduler.ts';
import type { Hasher } from './secrets/hasher.ts';

export interface EdgeOptions {
  readonly config: ClusterConfig;
  readonly node: number;
  readonly engine: Engine<Result, ChatEvent>;
  readonly bus: PeerBus;
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  /** Absent: this node cannot search. The caller starts and stops it. */
  readonly search?: SearchPort;
  /** The caller starts and stops it. */
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Runs the action after the events that are ready now: `setImmediate` in production. */
  readonly turn: (action: () => void) => void;
  /** For how long the event loop has waited for events in total. */
  readonly idleMs: () => number;
  readonly hasher: Hasher;
  /** Absent: no webhooks. */
  readonly hooks?: HookServiceOptions['hooks'];
  /** Absent: no previews and no push. */
  readonly outbound?: OutboundPorts;
  /** Returns `count` bytes of a cryptographic generator. */
  readonly secureBytes: (count: number) => Uint8Array;
}

const dayMs = 24 * 3_600_000;

export class Edge {
  readonly counters = new Counters();
  readonly delivery: Delivery & { readonly cursors: Cursors; readonly hub: Hub };
  readonly service: Service;
  readonly uploads: Uploads;
  readonly #retention: RetentionScheduler;
  readonly #purger: Purger;
  readonly #seen: SeenRecorder;
  readonly #sharedAddresses: SharedAddresses;
  readonly #silentNodes: SilentNodes;
  readonly #options: EdgeOptions;
  readonly #natives = new Set<NativeSession>();
  readonly #shared: NativeDependencies;
  /** JSON of the last announced nodes. */
  #announcedNodes = '';
  #clusterFacts: ClusterFacts | null = null;
  /** The node is stopping and closes new connections at once. */
  #leaving = false;
  /** Announced throughout a drain: the last clients still need long timeouts, since the other nodes are then crowded. */
  #loadAtDrain: number | null = null;
  readonly #unsubscribe: readonly (() => void)[];

  constructor(options: EdgeOptions) {
    const { engine, clock, random, logger, view, bus, config, hasher, secureBytes } = options;
    const store = limitReads(options.store, clock);
    this.#options = options;
    const cursors = new Cursors(clock, (advances) => this.#proposeCursors(advances));
    const acknowledger = new Acknowledger(clock, (acknowledgement) =>
      this.#proposeOwn({ kind: 'acknowledge', ...acknowledgement }),
    );
    const hub = new Hub(view, engine.status().appliedIndex, options.turn, clock);
    const presence = new Presence(clock, random, bus);
    const watchers = new Watchers({ clock, presence, view });
    const recent = new RecentMessages();
    this.delivery = {
      hub,
      view,
      store,
      sharedReads: new SharedReads(store, clock),
      sharedPushes: new SharedPushes(clock),
      recent,
      clock,
      cursors,
      acknowledger,
      presence,
      watchers,
    };
    this.uploads = new Uploads({ engine, view, files: options.files, quota: config.files });
    const clusterClock = { nowMs: () => Math.max(engine.clusterMs(), view.clusterMs) };
    const policy = policyOf(config);
    this.#sharedAddresses = new SharedAddresses(options.node, clock, presence);
    const floods = new SharedFloods({ node: options.node, floods: hub.floods, notes: presence, clock });
    this.service = new Service({
      engine,
      view,
      store: withMaskedDiskErrors(store),
      presence,
      watchers,
      pacer: new WriterPacer(floods, new FanOutLimit({ view, presence, clock }), clock),
      hasher,
      clock,
      clusterClock,
      secureBytes,
      counters: this.counters,
      logger,
      policy,
      addresses: new AddressLimits(clock, policy.addresses, logger, this.#sharedAddresses),
      uploads: this.uploads,
      hooks: options.hooks ?? null,
      outbound: options.outbound ?? {},
      search: options.search ?? null,
    });
    this.#seen = new SeenRecorder({ clock, view, propose: (command) => this.#proposeOwn(command) });
    const { keepDays } = config.messages;
    const { proposeOwn } = this.service;
    const leads = (): boolean => engine.status().role === 'leader';
    this.#purger = new Purger({ clock, purges: view.purges, leads, proposeOwn });
    this.#retention = new RetentionScheduler({
      clock,
      view,
      clusterClock,
      leads,
      defaultMs: keepDays === undefined ? null : keepDays * dayMs,
      proposeOwn,
    });
    this.#shared = this.#sharedBySessions();
    this.#silentNodes = new SilentNodes(clock, bus, (node) =>
      this.#send(this.#natives, { ev: 'silent', node }, 'standby'),
    );
    this.#unsubscribe = [
      engine.onApplied((applied) => {
        if (this.hasLargeCrowd) recent.add(applied.events);
        hub.publish(applied);
        floods.check();
        this.#purger.check();
        options.search?.applied(applied.events);
      }),
      engine.onReset((index) => hub.reset(index)),
      engine.onReset(() => options.search?.reset()),
      engine.onStall(() => hub.stalled()),
      engine.onLeader((leader) => this.#announce(leader)),
      engine.onLeader(() => this.#purger.check()),
      engine.onMembers(() => this.#announceNodes()),
      () => floods.stop(),
      () => this.#silentNodes.stop(),
      presence.onLeave((account) => this.#seen.left(account)),
    ];
  }

  /** Call it after the engine has started: what it has loaded comes without events. */
  start(): void {
    this.delivery.hub.reset(this.#options.engine.status().appliedIndex);
  }

  openNative(socket: NativeSocket, address: string | null = null, admission = this.admit(address)): void {
    const session = new NativeSession(socket, this.#shared, address, admission);
    this.#natives.add(session);
    socket.once('close', () => this.#natives.delete(session));
    if (this.#leaving) session.close('GOING_AWAY');
    for (const node of this.#silentNodes.current) this.#send([session], { ev: 'silent', node }, 'standby');
  }

  /** Counts a native connection, which can resume a session. */
  admit(address: string | null): Admission {
    return this.service.addresses.open(address, true);
  }

  /** Standby connections count too. */
  get isCrowded(): boolean {
    return this.counters.nativeConnections >= crowdConnections;
  }

  get hasLargeCrowd(): boolean {
    return this.counters.nativeConnections >= limits.largeCrowdConnections;
  }

  /** Whether there is a crowd, and another node that can serve it. */
  get shouldDrain(): boolean {
    const { engine, node } = this.#options;
    return this.isCrowded && (engine.status().leader ?? node) !== node;
  }

  /** Before `leave`: lets native clients move to other nodes while this one still serves them. */
  async drain(): Promise<void> {
    const { clock, logger } = this.#options;
    this.#leaving = true;
    this.#loadAtDrain = this.counters.nativeConnections;
    logger.info({ connections: this.#natives.size }, 'moving clients to other nodes');
    logger.info({ remaining: await drainCrowd(clock, [...this.#natives]) }, 'closing connections');
  }

  /** Closes every native connection after its running requests are answered. */
  async leave(): Promise<void> {
    this.#leaving = true;
    await Promise.all([...this.#natives].map((session) => session.leave()));
  }

  /** Proposes the cursors, acknowledgements and other facts that are still pending. */
  async flush(): Promise<void> {
    const { cursors, acknowledger } = this.delivery;
    await Promise.all([
      cursors.flush(),
      acknowledger.flush(),
      this.service.tokens.flush(),
      this.#seen.flush(),
    ]);
  }

  stop(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.service.accounts.stop();
    this.service.guard.stop();
    this.service.tokens.stop();
    this.#seen.stop();
    this.#sharedAddresses.stop();
    this.delivery.cursors.stop();
    this.delivery.acknowledger.stop();
    this.#retention.stop();
    this.#purger.stop();
    this.delivery.hub.stop();
    this.delivery.watchers.stop();
    this.delivery.presence.stop();
  }

  #sharedBySessions(): NativeDependencies {
    const { config, node, view, clock, logger, turn, idleMs } = this.#options;
    const utilization = new Utilization(clock, idleMs);
    return {
      service: this.service,
      delivery: this.delivery,
      counters: this.counters,
      view,
      logger,
      clock,
      node,
      load: () => this.#loadAtDrain ?? this.counters.nativeConnections,
      isBusy: () => this.isCrowded && utilization.isBusy(),
      cluster: () => this.#clusterForWelcome(),
      helloMs: config.limits.silentMs,
      turn,
      flushes: new FlushQueue(turn),
      packer: new FramePacker(),
      sharedEvents: new SharedEvents(this.delivery.hub),
    };
  }

  /** Computed once for all clients that are welcomed in one turn. */
  #clusterForWelcome(): ClusterFacts {
    const { engine, turn } = this.#options;
    if (this.#clusterFacts === null)
      turn(() => {
        this.#clusterFacts = null;
      });
    this.#clusterFacts ??= { leader: engine.status().leader, nodes: this.#nodes() };
    return this.#clusterFacts;
  }

  #announce(leader: number | null): void {
    this.#clusterFacts = null;
    if (leader !== null) this.counters.leaderChanges += 1;
    this.#send(this.#natives, { ev: 'leader', leader }, 'open');
    // Thousands of further writes would delay the failover, and those clients would not act on them.
    if (leader !== null && !this.hasLargeCrowd)
      this.#send(this.#natives, { ev: 'leader', leader }, 'standby');
  }

  #announceNodes(): void {
    this.#clusterFacts = null;
    const nodes = this.#nodes();
    const text = JSON.stringify(nodes);
    if (text === this.#announcedNodes) return;
    this.#announcedNodes = text;
    this.#send(this.#natives, { ev: 'nodes', nodes }, 'open');
  }

  #send(sessions: Iterable<NativeSession>, event: NativeEvent, to: 'open' | 'standby'): void {
    for (const part of encodeNative(event)) for (const session of sessions) session.announce(part, to);
  }

  /** Addresses for clients: voters and learners, not observers. */
  #nodes(): readonly NodeAddress[] {
    const { config, engine } = this.#options;
    const { members } = engine.status();
    const listed = members.filter(({ state }) => state === 'voter' || state === 'learner');
    return (listed.length > 0 ? listed : config.nodes).map(({ id, host, chatPort, httpPort }) => ({
      id,
      host,
      chatPort,
      httpPort,
    }));
  }

  #proposeCursors(cursors: readonly CursorAdvance[]): Promise<boolean> {
    return this.#proposeOwn({ kind: 'advance-cursors', cursors });
  }

  /** Proposes a command of the node itself. Resolves with whether it was applied. */
  async #proposeOwn(command: Command): Promise<boolean> {
    const proposal = encodeProposal({ numbering: null, actor: null, command });
    const outcome = await this.#options.engine.propose(proposal, formatOf(command));
    return outcome.kind === 'applied';
  }
}
