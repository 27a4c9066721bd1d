/**
 * Checks that a healthy, connected majority keeps serving whatever happens to the other nodes: its nodes must answer a barrier every few
 * seconds. Also checks that nodes outside such a majority do not depose its leader (Raft thesis §4.2.3 and §9.6). Not for runs with
 * leadership transfers.
 */
import type { Violation } from '../checkers/history.ts';
import type { DiskFaults } from './disk.ts';
import { defaultPath, type PeerNetwork } from './network.ts';
import type { EventHost, World } from './world.ts';

/** Faults last at least twice as long. */
const POLL_MS = 100;
/** Covers the time until an isolated leader steps down or is missed, and a few split votes. */
const SERVES_WITHIN_MS = 8_000;
/** Earlier faults may still have an effect for this time. */
const SETTLED_MS = 3_000;

/** The parts of the cluster that it needs. */
interface Nodes {
  readonly machines: readonly { readonly node: number }[];
  machine(id: number): { readonly disk: { readonly faults: DiskFaults } };
  node(id: number):
    | {
        readonly host: EventHost;
        readonly engine: { status(): { readonly term: number } } | null;
        readonly service: { barrier(): Promise<void> } | null;
      }
    | undefined;
}

export interface MajorityWatchOptions {
  readonly world: World;
  readonly cluster: Nodes;
  readonly peers: Pick<PeerNetwork, 'path'>;
  readonly report: (violation: Violation) => void;
}

interface Majority {
  readonly nodes: readonly number[];
  /** Start of the healthy period, or null. */
  sinceMs: number | null;
  /** The highest term of any node before that period had settled. */
  earlierTerm: number;
}

export class MajorityWatch {
  readonly #options: MajorityWatchOptions;
  readonly #majorities: readonly Majority[];
  readonly #servedMs = new Map<number, number>();
  /** Nodes with a pending barrier. A restarted node is another object, since the old one never answers. */
  readonly #pending = new WeakSet<object>();
  #leader: number | null = null;
  #leaderTerm = 0;
  #highestTerm = 0;

  constructor(options: MajorityWatchOptions) {
    this.#options = options;
    const nodes = options.cluster.machines.map(({ node }) => node);
    const least = Math.floor(nodes.length / 2) + 1;
    this.#majorities = combinations(nodes, least).map((chosen) => ({
      nodes: chosen,
      sinceMs: null,
      earlierTerm: 0,
    }));
  }

  start(): void {
    const { world, cluster } = this.#options;
    world.after(POLL_MS, 'client', null, () => {
      this.start();
      const terms = cluster.machines.map(({ node }) => cluster.node(node)?.engine?.status().term ?? 0);
      this.#highestTerm = Math.max(this.#highestTerm, ...terms);
      for (const majority of this.#majorities) this.#check(majority);
    });
  }

  /** Called when a node becomes leader of a new term. */
  onElection(node: number, term: number): void {
    const { world, report } = this.#options;
    const [before, termBefore] = [this.#leader, this.#leaderTerm];
    this.#leader = node;
    this.#leaderTerm = term;
    if (before === null) return;
    for (const majority of this.#majorities) {
      const { nodes, sinceMs } = majority;
      if (!nodes.includes(before) || sinceMs === null || world.nowMs - sinceMs < SETTLED_MS) continue;
      // A term never decreases, so a node that entered a higher one during the faults can return only through an election.
      if (!this.#areHealthy(nodes) || majority.earlierTerm > termBefore) continue;
      const text = `node ${node} is elected, although node ${before} led nodes ${nodes.join(' and ')}, which have been healthy and connected since ${seconds(sinceMs)}`;
      report({ kind: 'needless-election', text });
    }
  }

  #check(majority: Majority): void {
    const { nowMs } = this.#options.world;
    const { nodes, sinceMs } = majority;
    if (sinceMs === null || nowMs - sinceMs < SETTLED_MS) majority.earlierTerm = this.#highestTerm;
    if (!this.#areHealthy(nodes)) {
      majority.sinceMs = null;
      return;
    }
    majority.sinceMs ??= nowMs;
    const lastMs = Math.max(majority.sinceMs, ...nodes.map((node) => this.#servedMs.get(node) ?? 0));
    if (nowMs - lastMs > SERVES_WITHIN_MS) {
      const text = `nodes ${nodes.join(' and ')} have been healthy and connected since ${seconds(majority.sinceMs)}, and none of them has served since ${seconds(lastMs)}`;
      this.#options.report({ kind: 'not-live', text });
    }
    for (const node of nodes) this.#requestBarrier(node);
  }

  #areHealthy(nodes: readonly number[]): boolean {
    const { cluster, peers } = this.#options;
    const areNodesHealthy = nodes.every((id) => {
      const node = cluster.node(id);
      const { failing, freeBytes, slowMs } = cluster.machine(id).disk.faults;
      const isDiskWell = failing === 0 && freeBytes === Number.POSITIVE_INFINITY && slowMs.spread <= 1;
      return node?.service != null && !node.host.isPaused && isDiskWell;
    });
    if (!areNodesHealthy) return false;
    return nodes.every((from) =>
      nodes.every((to) => {
        const { silent, cut, loss, leastMs } = peers.path(from, to);
        return silent + cut + loss === 0 && leastMs <= defaultPath.leastMs;
      }),
    );
  }

  #requestBarrier(id: number): void {
    const { cluster, world } = this.#options;
    const node = cluster.node(id);
    if (node?.service == null || this.#pending.has(node)) return;
    this.#pending.add(node);
    const ended = (): void => void this.#pending.delete(node);
    const served = (): void => {
      this.#servedMs.set(id, world.nowMs);
      ended();
    };
    world.after(0, 'client', node.host, () => void node.service?.barrier().then(served, ended));
  }
}

function combinations(from: readonly number[], count: number): readonly (readonly number[])[] {
  if (count === 0) return [[]];
  return from.flatMap((first, i) =>
    combinations(from.slice(i + 1), count - 1).map((rest) => [first, ...rest]),
  );
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
