/**
 * A rolling restart under load, as for an upgrade: each node in turn gets SIGTERM, hands over leadership, and is started again. No request
 * of a library client may fail.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { seededRandom } from '../../../src/base/prng.ts';
import type { RealCluster, RealNode } from '../real-cluster.ts';
import { quantile, worstGapMs } from './outages.ts';
import {
  type LoadContext,
  type LoadResult,
  leaderBeforeFault,
  recoveryMs,
  runUnderLoad,
} from './under-load.ts';
import { loadFailures } from './violations.ts';

export interface RollingOptions {
  /** Number of restarts per node. */
  readonly rounds: number;
  /** Each round restarts the leader alone. */
  readonly isLeaderOnly?: boolean;
  /** Sends per second of all writers together. */
  readonly rate: number;
  readonly writers: number;
  readonly seed: number;
  readonly label?: string;
  /** Prints progress. */
  readonly tell?: (line: string) => void;
}

export interface RollingReport {
  readonly nodes: number;
  readonly writers: number;
  readonly rate: number;
  readonly seed: number;
  readonly durationMs: number;
  readonly rounds: number;
  readonly restarts: number;
  /** Restarts of a leader. */
  readonly handOvers: number;
  readonly acknowledged: number;
  /** Requests of library clients without a receipt. */
  readonly failed: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly reordered: number;
  /** Diverged readers, phantoms and stale reads. */
  readonly otherViolations: number;
  /** For each hand-over: the longest time without an acknowledgement around the stop, of the worst writer. */
  readonly handOverGapsMs: readonly number[];
  readonly p50Ms: number;
  readonly maxMs: number;
  /** The largest gap in the pauses between restarts: what the machine causes by itself. */
  readonly calmMaxMs: number;
  /** The same for all restarts, including the start. */
  readonly longestGapMs: number;
  readonly watcherReconnections: number;
  /** All failures; empty after a successful drill. */
  readonly failures: readonly string[];
}

interface Restart {
  readonly calmGapMs: number;
  readonly node: number;
  readonly led: boolean;
  /** Around the stop. */
  readonly stopGapMs: number;
  /** From the stop until the node is ready again. */
  readonly wholeGapMs: number;
}

/** Pause after each restart, so that its effects are not attributed to the next one. */
const calmMs = 300;

export async function runRolling(cluster: RealCluster, options: RollingOptions): Promise<RollingReport> {
  const random = seededRandom(options.seed);
  const restarts: Restart[] = [];
  const failures: string[] = [];
  const played = await runUnderLoad(cluster, { ...options, random }, async (stage) => {
    for (let round = 1; round <= options.rounds; round++) {
      const nodes =
        options.isLeaderOnly === true ? [cluster.node((await cluster.leader()).id)] : cluster.nodes;
      for (const node of nodes) {
        await delay(calmMs);
        try {
          const restart = await restartUnderLoad(cluster, stage, node);
          restarts.push(restart);
          options.tell?.(describe(round, restart));
        } catch (error) {
          failures.push(`round ${round}, node ${node.id}: ${error instanceof Error ? error.message : error}`);
          if (!cluster.runningIds.includes(node.id)) cluster.run(node.id);
        }
      }
    }
    await delay(calmMs);
  });
  return report(cluster, options, played, restarts, failures);
}

async function restartUnderLoad(
  cluster: RealCluster,
  stage: LoadContext,
  { id }: RealNode,
): Promise<Restart> {
  const alone = cluster.nodes.length === 1;
  const calmEndMs = performance.now();
  const leader = await leaderBeforeFault(cluster, stage);
  const fromMs = performance.now();
  const exit = await cluster.end(id, 'SIGTERM');
  if (exit.code !== 0) throw new Error(`ended with ${exit.signal ?? `exit code ${exit.code}`}, not 0`);
  // A single node has no successor: the writers wait for its start.
  if (!alone) await stage.goesOn();
  const stoppedMs = performance.now();
  await cluster.restart(id);
  await cluster.converged(recoveryMs);
  await stage.goesOn();
  const readyMs = performance.now();
  const times = [...stage.recorder.acknowledgedAt.values()];
  return {
    node: id,
    led: leader.id === id,
    calmGapMs: round(worstGapMs(times, calmEndMs - calmMs, calmEndMs - calmMs / 3)),
    stopGapMs: round(worstGapMs(times, fromMs, alone ? readyMs : stoppedMs)),
    wholeGapMs: round(worstGapMs(times, fromMs, readyMs)),
  };
}

function describe(round: number, { node, led, stopGapMs, wholeGapMs }: Restart): string {
  const what = led ? 'led, and handed over' : 'followed';
  return `round ${round}, node ${node}: ${what}; longest gap at its stop ${stopGapMs} ms, until it was back ${wholeGapMs} ms`;
}

function report(
  cluster: RealCluster,
  options: RollingOptions,
  played: LoadResult,
  restarts: readonly Restart[],
  faults: readonly string[],
): RollingReport {
  const { load, cast } = played;
  const { violations, others, unknown, rejected, ...verdict } = played.verdict;
  const handOverGapsMs = restarts.filter(({ led }) => led).map(({ stopGapMs }) => stopGapMs);
  const failed = unknown + rejected;
  const failures = [...faults, ...loadFailures(played)];
  if (failed > 0) failures.push(`${failed} requests of library clients did not end with a receipt`);
  return {
    nodes: cluster.nodes.length,
    writers: options.writers,
    rate: options.rate,
    seed: options.seed,
    durationMs: round(load.durationMs),
    rounds: options.rounds,
    restarts: restarts.length,
    handOvers: handOverGapsMs.length,
    failed,
    ...verdict,
    otherViolations: others,
    handOverGapsMs,
    p50Ms: quantile(handOverGapsMs, 0.5),
    maxMs: quantile(handOverGapsMs, 1),
    calmMaxMs: Math.max(0, ...restarts.map(({ calmGapMs }) => calmGapMs)),
    longestGapMs: Math.max(0, ...restarts.map(({ wholeGapMs }) => wholeGapMs)),
    watcherReconnections: cast.watchers.reduce((sum, watcher) => sum + watcher.reconnections, 0),
    failures,
  };
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10;
}
