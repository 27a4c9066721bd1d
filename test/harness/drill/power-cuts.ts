/**
 * Cuts the power of all nodes at once, on real file systems, while people write, send files and search. Afterwards no node may need a repair,
 * since that could hide a missing sync.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import type { RealCluster } from '../real-cluster.ts';
import { until } from '../until.ts';
import type { DrillOptions } from './drill.ts';
import { FileLoad } from './file-load.ts';
import { quantile } from './outages.ts';
import { type LoadContext, recoveryMs, runUnderLoad } from './under-load.ts';
import { loadFailures } from './violations.ts';

/** The log is compacted every few seconds, so that the cluster depends on its stored state. */
export function compactionFor(rate: number): { readonly entries: number; readonly keepEntries: number } {
  return { entries: Math.max(100, 2 * rate), keepEntries: 20 };
}

export interface PowerCutOptions extends Omit<DrillOptions, 'kills' | 'hangs'> {
  readonly cuts: number;
}

export interface PowerCutReport extends Omit<Verdict, 'violations' | 'others'> {
  readonly nodes: number;
  readonly seed: number;
  readonly cuts: number;
  readonly otherViolations: number;
  /** Acknowledged files. In the end, each is searched for on every node, and fetched. */
  readonly files: number;
  /** From the start of the processes until every writer is served. */
  readonly medianReturnMs: number;
  readonly longestReturnMs: number;
  readonly failures: readonly string[];
}

interface Course {
  readonly cluster: RealCluster;
  readonly rate: number;
  readonly random: Random;
  readonly returnsMs: number[];
}

const mostCalmMs = 2_000;
const mostStopMs = 300;
const mostEarlySyncs = 3;

/** What the cluster does when the power fails. The cuts take them in turn. */
const moments: readonly { readonly name: string; readonly reach: (course: Course) => Promise<void> }[] = [
  { name: 'under load', reach: async () => undefined },
  {
    name: 'during a stop',
    reach: async ({ cluster, random }) => {
      for (const id of cluster.runningIds) cluster.signal(id, 'SIGTERM');
      await delay(random.below(mostStopMs));
    },
  },
  {
    name: 'during the start after a kill',
    reach: async (course) => {
      await killAll(course.cluster);
      await startPartly(course);
    },
  },
  {
    name: 'while a node catches up',
    reach: async (course) => {
      const { cluster } = course;
      const { id, commitIndex } = await cluster.leader();
      await cluster.end(id, 'SIGTERM');
      const behindLog = commitIndex + 1.5 * compactionFor(course.rate).entries;
      const needsSnapshot = async (): Promise<boolean> => (await cluster.leader()).commitIndex > behindLog;
      // At a very low rate that takes too long, and the node catches up from the log.
      if (cluster.nodes.length > 1)
        await Promise.allSettled([until('a compaction', recoveryMs, needsSnapshot)]);
      await startPartly(course);
    },
  },
];

export async function runPowerCuts(cluster: RealCluster, options: PowerCutOptions): Promise<PowerCutReport> {
  const { cuts, rate, seed, tell } = options;
  const course: Course = { cluster, rate, random: seededRandom(seed), returnsMs: [] };
  const { random, returnsMs } = course;
  const failures: string[] = [];
  let files = 0;
  const played = await runUnderLoad(cluster, { ...options, random }, async (stage) => {
    const fileLoad = await FileLoad.start(cluster);
    try {
      for (let cut = 1; cut <= cuts && failures.length === 0; cut++) {
        const moment = moments[(cut - 1) % moments.length];
        await fileLoad.goesOn();
        await delay(random.below(mostCalmMs));
        await moment?.reach(course);
        await cutPower(course, stage);
        failures.push(...(await repairsOf(cluster)).map((repair) => `cut ${cut}: ${repair}`));
        tell?.(`cut ${cut}, ${moment?.name}: all writers are served ${returnsMs.at(-1)} ms after the start`);
      }
      stage.load.stop();
      failures.push(...(await fileLoad.verify()), ...(await repairsOf(cluster)));
      files = fileLoad.acknowledged;
    } finally {
      await fileLoad.close();
    }
  });
  const { violations: _violations, others, ...verdict } = played.verdict;
  return {
    nodes: cluster.nodes.length,
    seed,
    cuts: returnsMs.length,
    ...verdict,
    otherViolations: others,
    files,
    medianReturnMs: quantile(returnsMs, 0.5),
    longestReturnMs: quantile(returnsMs, 1),
    failures: [...failures, ...loadFailures(played)],
  };
}

async function cutPower({ cluster, random, returnsMs }: Course, stage: LoadContext): Promise<void> {
  await killAll(cluster);
  for (const disk of cluster.disks) await disk.syncSome(random, mostEarlySyncs);
  await Promise.all(cluster.disks.map((disk) => disk.cutPower()));
  const startMs = performance.now();
  for (const { id } of cluster.nodes) cluster.run(id);
  const served = stage.goesOn(startMs).then(() => performance.now());
  const [servedMs] = await Promise.all([served, cluster.allReady()]);
  returnsMs.push(Math.round(servedMs - startMs));
  await cluster.converged(recoveryMs);
}

async function killAll(cluster: RealCluster): Promise<void> {
  await Promise.all(cluster.nodes.map(({ id }) => cluster.process(id).killWithChildren()));
}

/** Starts the nodes that are down, and waits for a random part of the time that a start takes. */
async function startPartly({ cluster, random, returnsMs }: Course): Promise<void> {
  const running = cluster.runningIds;
  for (const { id } of cluster.nodes) if (!running.includes(id)) cluster.run(id);
  await delay(random.below(Math.min(...returnsMs)));
}

async function repairsOf(cluster: RealCluster): Promise<readonly string[]> {
  const repairs: string[] = [];
  for (const { id } of cluster.nodes) {
    const { alarms } = await until(`the status of node ${id}`, recoveryMs, () => cluster.status(id));
    const damage = cluster.process(id).output.filter((line) => /damaged|malformed|corrupt/i.test(line));
    const found = [...alarms.filter((alarm) => /^(state|log|observer):/.test(alarm)), ...damage.slice(0, 1)];
    repairs.push(...found.map((text) => `node ${id}: ${text}`));
  }
  return repairs;
}
