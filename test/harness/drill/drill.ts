/** Kills the leader at random times under load and restarts it. Reports violations and outages. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import { setDiskHanging } from '../hanging-disk.ts';
import type { NodeStatus, RealCluster } from '../real-cluster.ts';
import { longestGapMs, quantile, worstGapMs } from './outages.ts';
import {
  type LoadContext,
  type LoadResult,
  leaderBeforeFault,
  recoveryMs,
  runUnderLoad,
} from './under-load.ts';
import { loadFailures } from './violations.ts';

export type Hanging = 'process' | 'disk' | null;

export interface DrillOptions {
  readonly kills: number;
  /** Pauses the leader or the writes to its log instead, so that its connections stay open. */
  readonly hangs?: Hanging;
  /** Sends per second of all writers together. */
  readonly rate: number;
  readonly writers: number;
  readonly seed: number;
  readonly label?: string;
  /** Prints progress. */
  readonly tell?: (line: string) => void;
}

export interface DrillReport {
  readonly nodes: number;
  readonly writers: number;
  readonly rate: number;
  readonly seed: number;
  readonly durationMs: number;
  /** Number of killed leaders. */
  readonly kills: number;
  readonly acknowledged: number;
  readonly unknown: number;
  readonly rejected: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly reordered: number;
  /** Diverged readers, phantoms, visible rejected sends and stale reads. */
  readonly otherViolations: number;
  /** For each kill: the longest time without an acknowledgement, of the worst writer. */
  readonly outagesMs: readonly number[];
  readonly medianOutageMs: number;
  /** Percentile of the outages. */
  readonly p50Ms: number;
  readonly maxMs: number;
  /** The same for the whole run, including restarts. */
  readonly longestGapMs: number;
  /** The longest gap between a kill and the time when every writer was served again. Unlike `maxMs`, it excludes later stalls. */
  readonly longestFailoverMs: number;
  /** Only with `hangs`, for each: the longest time without a message, of a client that only reads and so misses no answer. */
  readonly readerOutagesMs?: readonly number[];
  readonly watcherReconnections: number;
  /** All failures; empty after a successful drill. */
  readonly failures: readonly string[];
}

interface Kill {
  readonly atMs: number;
  /** When every writer was served again. */
  readonly servedMs: number;
  /** When the victim had also been dead long enough: its restart does not count as part of the outage. */
  readonly overMs: number;
}

const calmMs = { least: 200, most: 1_500 };
const downMs = { least: 500, most: 2_000 };

export async function runDrill(cluster: RealCluster, options: DrillOptions): Promise<DrillReport> {
  const random = seededRandom(options.seed);
  const kills: Kill[] = [];
  const failures: string[] = [];
  const arrivals: number[] = [];
  const played = await runUnderLoad(cluster, { ...options, random }, async (stage) => {
    const [member] = stage.cast.members;
    const reader = options.hangs && member !== undefined ? await stage.cast.session(member) : null;
    reader?.onMessage(() => void arrivals.push(performance.now()));
    while (kills.length < options.kills && failures.length === 0) {
      await delay(between(random, calmMs));
      await killLeader(cluster, stage, {
        random,
        kills,
        failures,
        hangs: options.hangs ?? null,
        tell: options.tell,
      });
    }
    await delay(calmMs.least);
    reader?.close();
  });
  const readerOutagesMs = kills.map((kill) => round(longestGapMs(arrivals, kill.atMs, kill.overMs)));
  return { ...report(cluster, options, played, kills, failures), ...(options.hangs && { readerOutagesMs }) };
}

interface Killing {
  readonly hangs: Hanging;
  readonly random: Random;
  readonly kills: Kill[];
  readonly failures: string[];
  readonly tell: ((line: string) => void) | undefined;
}

async function killLeader(cluster: RealCluster, stage: LoadContext, killing: Killing): Promise<void> {
  const { random, kills, failures, hangs, tell } = killing;
  let victim: NodeStatus | undefined;
  try {
    // Only the leader of the newest term counts: killing another node would prove nothing.
    victim = await leaderBeforeFault(cluster, stage);
    const { id } = victim;
    const atMs = performance.now();
    if (hangs) setHanging(cluster, id, hangs, true);
    else await cluster.end(id, 'SIGKILL');
    const revive = async (): Promise<void> =>
      hangs ? setHanging(cluster, id, hangs, false) : cluster.restart(id);
    const restDown = delay(between(random, downMs));
    // A single node has no successor, so the outage lasts until it has restarted.
    const restarted = cluster.nodes.length > 1 ? null : restDown.then(revive);
    const served = stage.goesOn(atMs).then(() => performance.now());
    const [servedMs] = await Promise.all([served, restDown, restarted]);
    const overMs = performance.now();
    kills.push({ atMs, servedMs, overMs });
    if (restarted === null) await revive();
    // Asked only now: polling the nodes during the election would lengthen it.
    const successor = await cluster.leader(victim.term, recoveryMs);
    await cluster.converged(recoveryMs);
    await stage.goesOn();
    const gapMs = worstGapMs(stage.recorder.acknowledgedAt.values(), atMs, overMs);
    tell?.(
      `kill ${kills.length}: node ${victim.id}, leader of term ${victim.term}; longest gap ${gapMs.toFixed(0)} ms; ` +
        `node ${successor.id} leads in term ${successor.term}, the victim is back`,
    );
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const round = `kill ${kills.length + 1}${victim === undefined ? '' : `, of node ${victim.id}`}`;
    failures.push(`${round}: ${reason}`);
    if (victim !== undefined) setHanging(cluster, victim.id, hangs, false);
    if (victim !== undefined && !cluster.runningIds.includes(victim.id)) cluster.run(victim.id);
  }
}

function setHanging(cluster: RealCluster, id: number, what: Hanging, hangs: boolean): void {
  if (what === 'disk') setDiskHanging(cluster.dataPath(id), hangs);
  else cluster.signal(id, hangs ? 'SIGSTOP' : 'SIGCONT');
}

function report(
  cluster: RealCluster,
  options: DrillOptions,
  played: LoadResult,
  kills: readonly Kill[],
  faults: readonly string[],
): DrillReport {
  const { recorder, load, cast } = played;
  const { violations, others, ...verdict } = played.verdict;
  const times = [...recorder.acknowledgedAt.values()];
  const outagesMs = kills.map((kill) => round(worstGapMs(times, kill.atMs, kill.overMs)));
  const failures = [...faults, ...loadFailures(played)];
  return {
    nodes: cluster.nodes.length,
    writers: options.writers,
    rate: options.rate,
    seed: options.seed,
    durationMs: round(load.durationMs),
    kills: kills.length,
    ...verdict,
    otherViolations: others,
    outagesMs,
    medianOutageMs: quantile(outagesMs, 0.5),
    p50Ms: quantile(outagesMs, 0.5),
    maxMs: quantile(outagesMs, 1),
    longestGapMs: round(longestGap(times)),
    longestFailoverMs: round(
      Math.max(0, ...kills.map((kill) => worstGapMs(times, kill.atMs, kill.servedMs))),
    ),
    watcherReconnections: cast.watchers.reduce((sum, watcher) => sum + watcher.reconnections, 0),
    failures,
  };
}

/** Over the time in which every writer was active. */
function longestGap(times: readonly (readonly number[])[]): number {
  if (times.length === 0) return 0;
  const end = Math.min(...times.map((list) => list.at(-1) ?? 0));
  return worstGapMs(times, Number.NEGATIVE_INFINITY, end);
}

function between(random: Random, bounds: { readonly least: number; readonly most: number }): number {
  return bounds.least + random.below(bounds.most - bounds.least);
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10;
}
