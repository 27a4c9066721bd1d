/** One run: carries out a plan, reverts all faults, waits for recovery, and checks everything that was recorded. */
import { parseConfig } from '../../src/base/config.ts';
import { limits } from '../../src/base/limits.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { Actor, GROUP } from './actor.ts';
import { Background } from './background/background.ts';
import { ClientNetwork } from './client-network.ts';
import { type ClientPlace, clientOptionsOf } from './client-options.ts';
import { awaitLostRequests, requestEverythingAgain } from './closing-round.ts';
import { checkRun } from './final-checks.ts';
import { Host } from './host.ts';
import { Injector } from './injector.ts';
import { LineUser } from './line-user.ts';
import { Liveness } from './liveness.ts';
import { MajorityWatch } from './majority-watch.ts';
import { PeerNetwork } from './network.ts';
import { Operator } from './operator.ts';
import { runBots } from './page-bot.ts';
import { pagesOf } from './page-steps.ts';
import { PageUser } from './page-user.ts';
import type { ClientAction, Plan } from './plan.ts';
import { profiles } from './profiles.ts';
import { checkReadMarks } from './read-marks.ts';
import { Records } from './records.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { NodeEnvironment } from './simulated-node.ts';
import { withSmallAppends } from './small-appends.ts';
import { Tally } from './tally.ts';
import type { Trace } from './trace.ts';
import { type Finding, Watch } from './watch.ts';
import { unchangedWiring, type Wiring } from './wiring.ts';
import { World } from './world.ts';

export interface RunReport {
  readonly seed: number;
  readonly traceHash: string;
  readonly virtualMs: number;
  readonly events: number;
  readonly findings: readonly Finding[];
  /** Counts of faults, of cluster events, and of operations by outcome. */
  readonly injected: ReadonlyMap<string, number>;
  readonly happened: ReadonlyMap<string, number>;
  readonly outcomes: ReadonlyMap<string, number>;
}

export interface RunOptions {
  readonly wiring?: Wiring;
  readonly trace?: Trace;
}

const USERS = ['ann', 'bob', 'cat', 'dan'];
const CONTENDERS = ['eve', 'fay'];
const CONTESTED = ['kim', 'lee'];

export class Run {
  readonly plan: Plan;
  readonly world = new World();
  readonly injected = new Tally();
  readonly happened = new Tally();
  readonly outcomes = new Tally();
  readonly records: Records;
  readonly watch: Watch;
  readonly cluster: SimulatedCluster;
  readonly actors: readonly Actor[];
  readonly pages: readonly PageUser[];
  readonly background: Background | null;
  readonly #lineUser: LineUser;
  readonly operator: Operator;
  readonly liveness = new Liveness(this);
  readonly #peers: PeerNetwork;
  readonly injector: Injector;

  constructor(plan: Plan, { wiring = unchangedWiring, trace }: RunOptions = {}) {
    this.plan = plan;
    const { world } = this;
    const stream = (number: number): ReturnType<typeof seededRandom> => seededRandom(plan.seed * 64 + number);
    const { sessionIdleMs, maxSessions: sessions = limits.sessions } = plan;
    // In a long run, faults leave more uploads unfinished than an account may have.
    const bounds = {
      sessions,
      sessionIdleMs,
      anonymousSessionIdleMs: sessionIdleMs,
      leasesPerAccount: 100_000,
      purgedPerEntry: 1,
    };
    this.records = new Records(world, this.outcomes);
    this.watch = new Watch(world, this.happened, bounds);
    const ids = Array.from({ length: plan.nodes }, (_, i) => i + 1);
    this.#peers = new PeerNetwork({ world, random: stream(3), injected: this.injected, nodes: ids });
    const clients = new ClientNetwork(world, stream(5));
    this.background =
      profiles[plan.profile].hasBackground === true
        ? new Background(stream(33), () => world.nowMs < plan.endMs)
        : null;
    const environment: NodeEnvironment = {
      world,
      config: configOf(ids, plan),
      compaction: plan.compaction,
      segmentBytes: plan.segmentBytes,
      bounds,
      bystanders: plan.bystanders ?? 0,
      // The final checks need states that no longer change.
      retentionMs: () => (world.nowMs < plan.endMs ? (plan.retentionMs ?? null) : null),
      background: this.background,
      peers: this.#peers,
      clients,
      watch: this.watch,
      wiring: plan.smallAppends === true ? limitAppends(wiring, () => this.world.nowMs < plan.endMs) : wiring,
      random: stream(7),
      onDiscarded: () => this.happened.add('states given up'),
    };
    this.cluster = new SimulatedCluster({ environment, random: stream(9), events: this.happened });
    const nodePorts = ids.map((id) => this.cluster.portOf(id));
    const ports = profiles[plan.profile].hasProxy === true ? [clients.addProxy(nodePorts)] : nodePorts;
    const names = [...USERS.slice(0, plan.users), ...CONTENDERS.slice(0, plan.contenders)];
    this.actors = names.map((name, i) => {
      const { records } = this;
      const { giveUpMs, keepsOutbox = false, slowUsers = false } = plan;
      return new Actor({
        world,
        network: clients,
        ports,
        random: stream(11 + i),
        records,
        number: 16 + i,
        name,
        giveUpMs,
        keepsOutbox: keepsOutbox && i % 2 === 0,
        isSlow: slowUsers,
        marksRead: profiles[plan.profile].marksRead === true,
      });
    });
    const placeOf = (number: number, name: string): ClientPlace => {
      const host = new Host(world, number, name, { wallSkewMs: 0, rate: 1 });
      return { host, network: clients, ports, random: stream(number) };
    };
    this.pages = pagesOf(profiles[plan.profile]).map((name, i) => new PageUser(name, placeOf(24 + i, name)));
    if (profiles[plan.profile].hasBots === true)
      void runBots(clientOptionsOf(placeOf(28, 'bot')), () => world.nowMs < plan.endMs);
    this.background?.startWriter(clientOptionsOf(placeOf(29, 'writer')));
    this.#lineUser = new LineUser('gus', world, this.records);
    const { cluster, records, happened } = this;
    this.operator = new Operator({ world, cluster, random: stream(31), records, events: happened });
    const restartClient = (client: number, anew: boolean): void =>
      this.actors[client % this.actors.length]?.restart(anew);
    this.injector = new Injector({
      world,
      cluster: this.cluster,
      peers: this.#peers,
      clients,
      injected: this.injected,
      operator: this.operator,
      restartClient,
    });
    this.watch.onElection = (node) => this.injector.onElection(node);
    this.watch.onExpired = (conversation, below) => records.expired(conversation, below);
    this.watch.onWrite = (node, write) => this.injector.onWrite(node, write);
    if (plan.requestsBarriers === true) this.watch.onApplied = (index) => this.#requestBarriers(index);
    trace?.attach({
      world,
      peers: this.#peers,
      cluster: this.cluster,
      injector: this.injector,
      records: this.records,
    });
  }

  get users(): readonly Actor[] {
    return this.actors.slice(0, this.plan.users);
  }

  async execute(): Promise<RunReport> {
    try {
      await this.#executePlan();
    } catch (error) {
      // An uncaught error, or a `StandstillError`.
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.watch.report({ kind: 'contradiction', text });
    }
    for (const actor of this.actors) actor.close();
    await this.background?.close();
    return this.#report();
  }

  async #executePlan(): Promise<void> {
    const { world, plan, cluster, watch } = this;
    for (const { node } of cluster.machines) cluster.start(node);
    for (const user of this.users) void user.join();
    this.operator.start();
    if (profiles[plan.profile].watchesMajority === true) {
      const report = watch.report.bind(watch);
      const majority = new MajorityWatch({ world, cluster, peers: this.#peers, report });
      majority.start();
      watch.onElection = (node) => {
        this.injector.onElection(node);
        majority.onElection(node, watch.leaders.newestTerm);
      };
    }
    this.injector.plan(plan.faults);
    for (const { atMs, actor, action } of plan.actions) {
      world.after(atMs, 'client', null, () => this.#perform(actor, action));
    }
    const failed = (): boolean => watch.findings.length > 0;
    await world.run(plan.endMs, failed);
    if (!failed()) await this.#recover();
    if (!failed()) for (const violation of await checkRun(this)) watch.report(violation);
  }

  #perform(number: number, action: ClientAction): void {
    const actor = this.actors[number];
    if (actor === undefined) return;
    switch (action.kind) {
      case 'line': {
        const node = this.cluster.node(action.node);
        if (node !== undefined) this.#lineUser.send(node, this.actors[action.to]?.name ?? '');
        return;
      }
      case 'send':
      case 'post':
        for (let i = 0; i < action.count; i++) {
          this.world.after(i * action.gapMs, 'client', null, () => actor.send(this.#addressOf(action)));
        }
        return;
      case 'history':
        if (actor.isLoggedIn) void actor.history(this.actors[action.with]?.name ?? '');
        return;
      case 'group-history':
        if (actor.isLoggedIn && actor.isInGroup) void actor.history(GROUP);
        return;
      case 'file':
        actor.sendFile(this.actors[action.to]?.name ?? '');
        return;
      case 'amend':
        actor.amend(action.how, action.which);
        return;
      case 'page':
        this.pages[number]?.act(action.step, action.which);
        return;
      case 'users':
        void actor.users();
        return;
      case 'claim':
        void actor.claim(CONTESTED[action.name] ?? '');
        return;
      case 'find':
        actor.find(CONTESTED[action.name] ?? '');
    }
  }

  /** Sends barriers to all nodes at short intervals, so that they overlap. `Watch` checks them. */
  #requestBarriers(index: number): void {
    if (index % 16 !== 0) return;
    for (const { host, service } of this.cluster.nodes) {
      const ask = (): void => void service?.barrier().catch(() => undefined);
      for (const delayMs of [0, 0.5, 1, 1.5]) this.world.after(delayMs, 'client', host, ask);
    }
  }

  /** Messages go to the group only when all users are members, so that each of them must receive all of it. */
  #addressOf({ kind, to }: Extract<ClientAction, { kind: 'send' | 'post' }>): string {
    const toGroup = kind === 'post' && this.users.every((user) => user.isInGroup);
    return toGroup ? GROUP : (this.actors[to]?.name ?? '');
  }

  /** Checks liveness after the last fault. */
  async #recover(): Promise<void> {
    const { watch, world, cluster, records, users } = this;
    this.injector.heal();
    await this.liveness.waitUntilQuiet();
    if (watch.findings.length > 0) return;
    for (const violation of await checkReadMarks(this)) watch.report(violation);
    await awaitLostRequests(this, this.plan.endMs);
    const { maxSessions } = this.plan;
    // Sessions may have expired during a long outage, which only the next entry reveals. At the limit, each new one displaces another.
    for (let round = 0; round <= (maxSessions ?? 0); round++) {
      for (const user of users) user.send(GROUP);
      await this.liveness.waitUntilQuiet();
      if (watch.findings.length > 0) return;
    }
    // At the limit, their logins would interrupt the others.
    const contenders = maxSessions === undefined ? this.actors.slice(users.length) : [];
    const participants = {
      world,
      cluster,
      records,
      users,
      contenders,
      names: CONTESTED,
      lineUser: this.#lineUser,
    };
    for (const violation of await requestEverythingAgain(participants)) watch.report(violation);
    await this.liveness.waitUntilQuiet();
  }

  #report(): RunReport {
    const { world, injected, happened, outcomes, watch } = this;
    return {
      seed: this.plan.seed,
      traceHash: world.traceHash,
      virtualMs: world.nowMs,
      events: world.events,
      findings: watch.findings,
      injected: injected.counts,
      happened: happened.counts,
      outcomes: outcomes.counts,
    };
  }
}

function limitAppends(wiring: Wiring, isActive: () => boolean): Wiring {
  return {
    ...wiring,
    transport: (transport, place) => wiring.transport(withSmallAppends(transport, isActive), place),
  };
}

function configOf(ids: readonly number[], { timings, compaction }: Plan): ReturnType<typeof parseConfig> {
  const nodes = ids.map((id) => ({
    id,
    host: '127.0.0.1',
    peerPort: 7_100 + id,
    chatPort: 7_200 + id,
    httpPort: 7_300 + id,
  }));
  // The configuration file has minimums for real clusters, so a run's settings are applied after parsing.
  const parsed = parseConfig(JSON.stringify({ profile: 'loopback-demo', nodes }));
  return { ...parsed, timings, compaction };
}
