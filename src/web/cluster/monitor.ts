/** Polls all nodes and keeps their last reports. */
import type { Clock } from '../../base/clock.ts';
import { isSameNode, type ServerAddress } from '../../client/server-pool.ts';
import { Reloader } from '../session/reloader.ts';
import type { AdminClient, NodeReply } from './admin-client.ts';
import { latestOf, type NodeReport } from './cluster-state.ts';
import { type AdminAction, isConnected, type NodeInfo, readActions, readNode } from './node-info.ts';

export interface MonitorState {
  readonly reports: ReadonlyMap<number, NodeReport>;
  /** Newest first. */
  readonly actions: readonly AdminAction[];
  /** `login`: a login is required. `denied`: the user is not an administrator. */
  readonly access: 'unknown' | 'open' | 'login' | 'denied';
}

/** Poll intervals, normally and after a change. */
const idleMs = 1_000;
const busyMs = 200;
/** How long to poll fast after a change. */
const changeMs = 6_000;
/** Polls between two reads of the action log. */
const pollsPerLog = 5;
/** A single poll can fail because the proxy has tried a dead node. */
const maxProxyMisses = 3;

export class ClusterMonitor {
  readonly #client: AdminClient;
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  /** Polled until one reports the members. */
  readonly #seeds: readonly ServerAddress[];
  readonly #addresses = new Map<number, ServerAddress>();
  /** The addresses in the list of members. */
  readonly #listed = new Map<number, ServerAddress>();
  /** Seeds that are not the address of a member. Any node may answer there. */
  readonly #proxies = new Set<ServerAddress>();
  /** Nodes that have answered at their own address. Whether the others are up is learned through a proxy. */
  readonly #direct = new Set<number>();
  readonly #log = new Reloader(() => this.#readLog());
  #proxyMisses = 0;
  /** Shortest round trip to each node, used to estimate its clock. */
  readonly #roundTripMs = new Map<number, number>();
  #state: MonitorState = { reports: new Map(), actions: [], access: 'unknown' };
  #changedMs = Number.NEGATIVE_INFINITY;
  #lastSummary = '';
  #polls = 0;
  #isRunning = false;

  constructor(client: AdminClient, seeds: readonly ServerAddress[], clock: Clock) {
    this.#client = client;
    this.#seeds = seeds;
    this.#clock = clock;
  }

  get state(): MonitorState {
    return this.#state;
  }

  /** Returns the function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run();
  }

  stop(): void {
    this.#isRunning = false;
  }

  /** Nodes that are up: the leader first, the node `last` last. */
  reachableNodes(last?: number): readonly ServerAddress[] {
    const up = [...this.#state.reports.values()].filter(({ isUp }) => isUp).map(({ info }) => info);
    const rank = ({ id, role }: NodeInfo): number => (id === last ? 2 : role === 'leader' ? 0 : 1);
    return up
      .sort((a, b) => rank(a) - rank(b))
      .flatMap(({ id }) => (this.#direct.has(id) ? (this.addressOf(id) ?? []) : [...this.#proxies]));
  }

  addressOf(node: number): ServerAddress | null {
    return this.#addresses.get(node) ?? null;
  }

  /** Call after a command: polls fast for a while and reads the action log. */
  async pollFaster(): Promise<void> {
    this.#changedMs = this.#clock.monotonicMs();
    await this.#log.run();
  }

  /** Polls once now. */
  async poll(): Promise<void> {
    this.#set({ access: 'unknown' });
    await this.#pollAll();
  }

  async #run(): Promise<void> {
    while (this.#isRunning) {
      await this.#pollAll();
      // Polls do not wait for it: without a majority, each node lets the read time out.
      if (this.#polls % pollsPerLog === 0 && this.#state.access === 'open') void this.#log.run();
      this.#polls += 1;
      const isBusy = this.#clock.monotonicMs() - this.#changedMs < changeMs;
      await new Promise<void>((resolve) => void this.#clock.after(isBusy ? busyMs : idleMs, resolve));
    }
  }

  async #pollAll(): Promise<void> {
    const addresses =
      this.#addresses.size === 0 ? this.#seeds : [...this.#addresses.values(), ...this.#proxies];
    const answers = await Promise.all(addresses.map((address) => this.#pollNode(address)));
    const infos = answers.filter((info) => info !== null);
    this.#updateProxied(infos);
    this.#followMembers(infos);
    const summary = [...this.#state.reports.values()]
      .map(({ info, isUp }) => `${info.id} ${isUp} ${info.term} ${info.leader}`)
      .join();
    if (summary !== this.#lastSummary) this.#changedMs = this.#clock.monotonicMs();
    this.#lastSummary = summary;
    this.#notify();
  }

  async #pollNode(address: ServerAddress): Promise<NodeInfo | null> {
    const startedMs = this.#clock.monotonicMs();
    const reply = await this.#client.get(address, '/api/v1/admin/cluster');
    const tookMs = this.#clock.monotonicMs() - startedMs;
    const node = reply?.status === 200 ? readNode(reply.value) : null;
    if (node !== null) this.#received(node, address, tookMs);
    else this.#failed(address, reply);
    return node;
  }

  /** Nodes behind a proxy that did not answer this poll are up if one that did is connected with them. */
  #updateProxied(answers: readonly NodeInfo[]): void {
    this.#proxyMisses = answers.length === 0 ? this.#proxyMisses + 1 : 0;
    if (answers.length === 0 && this.#proxyMisses < maxProxyMisses) return;
    const reports = new Map(this.#state.reports);
    for (const [id, report] of reports) {
      if (this.#direct.has(id) || answers.some((info) => info.id === id)) continue;
      const peer = answers.find((info) => isConnected(info, id));
      // Its last report may be from a partition that has healed since.
      const leader = report.info.leader ?? peer?.leader ?? null;
      reports.set(id, { ...report, info: { ...report.info, leader }, isUp: peer !== undefined });
    }
    this.#set({ reports });
  }

  /** Learns the addresses of new members. Forgets a node that is gone, or was replaced by one with another address. */
  #followMembers(answers: readonly NodeInfo[]): void {
    const latest = latestOf(answers);
    if (latest === null) return;
    const listed = new Map(latest.members.map(({ id, host, httpPort: port }) => [id, { host, port }]));
    for (const [id, before] of this.#listed) {
      const address = listed.get(id);
      const isCurrent = address !== undefined && isSameNode(address, before);
      if (!isCurrent && !answers.some((info) => info.id === id)) this.#forget(id);
    }
    for (const [id, address] of listed) {
      if (!this.#listed.has(id)) this.#listed.set(id, address);
      if (!this.#addresses.has(id)) this.#addresses.set(id, address);
    }
  }

  #forget(node: number): void {
    const reports = new Map(this.#state.reports);
    for (const known of [reports, this.#listed, this.#addresses, this.#direct, this.#roundTripMs])
      known.delete(node);
    this.#set({ reports });
  }

  #received(info: NodeInfo, address: ServerAddress, tookMs: number): void {
    const { id, members, nowMs } = info;
    const own = members.find((member) => member.id === id);
    if (
      own !== undefined &&
      this.#seeds.includes(address) &&
      !isSameNode(address, { host: own.host, port: own.httpPort })
    ) {
      this.#proxies.add(address);
    } else {
      this.#addresses.set(id, address);
      this.#direct.add(id);
    }
    const before = this.#state.reports.get(id);
    const bestMs = this.#roundTripMs.get(id) ?? Number.POSITIVE_INFINITY;
    const isFaster = before === undefined || tookMs <= bestMs;
    if (isFaster) this.#roundTripMs.set(id, tookMs);
    const clockAheadMs = isFaster ? nowMs - (this.#clock.wallMs() - tookMs / 2) : before.clockAheadMs;
    this.#set({
      reports: new Map(this.#state.reports).set(id, {
        info,
        isUp: true,
        clockAheadMs,
      }),
      access: 'open',
    });
  }

  #failed(address: ServerAddress, reply: NodeReply | null): void {
    if (reply?.status === 401) this.#set({ access: 'login' });
    if (reply?.status === 403) this.#set({ access: 'denied' });
    for (const [id, known] of this.#addresses) {
      const report = this.#state.reports.get(id);
      if (known !== address || report === undefined || !this.#direct.has(id)) continue;
      // The node is up, but without a majority it cannot check the session.
      const hasNoMajority = reply?.status === 503;
      const members = report.info.members.map((member) => ({ ...member, reachable: false }));
      const info: NodeInfo = hasNoMajority
        ? { ...report.info, role: 'candidate', leader: null, members }
        : report.info;
      const isUp = hasNoMajority;
      this.#set({ reports: new Map(this.#state.reports).set(id, { ...report, info, isUp }) });
    }
  }

  async #readLog(): Promise<void> {
    for (const address of this.reachableNodes()) {
      const reply = await this.#client.get(address, '/api/v1/admin/log');
      const actions = reply?.status === 200 ? readActions(reply.value) : null;
      if (actions === null) continue;
      this.#set({ actions });
      this.#notify();
      return;
    }
  }

  #set(change: Partial<MonitorState>): void {
    this.#state = { ...this.#state, ...change };
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
