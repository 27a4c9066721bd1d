/** The CPU time of a message, including the compactions that it causes. They come in bursts, which a median of rounds would hit or miss. */
import { setTimeout as delay } from 'node:timers/promises';
import { httpGet } from '../../../test/harness/http-get.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { compare } from './comparison.ts';
import { conclaveTarget } from './conclave-target.ts';
import { cpuOf } from './footprint.ts';
import type { BenchPlan } from './run.ts';
import type { LoadSettings } from './target.ts';

export interface MessageCost {
  /** In the median round. */
  readonly perSecond: number | undefined;
  /** Of all nodes, from before the first message until they are calm after the last. */
  readonly cpuSecondsPer10k: number;
}

/** For compactions, or for a check of files that makes no progress. */
const maxBusySeconds = 600;
/** CPU time of all nodes in a second. */
const settledMs = 300;

/** Loads the clusters in turns. They must be calm before. */
export async function measureCosts(
  clusters: readonly RealCluster[],
  load: LoadSettings,
  plan: BenchPlan,
  rounds: number,
): Promise<MessageCost[]> {
  const meters = await Promise.all(clusters.map(startMeter));
  const targets = clusters.map((cluster) => ({
    ...conclaveTarget(cluster, load),
    flush: () => settle(cluster),
  }));
  const systems = await compare(targets, plan, rounds);
  return Promise.all(
    meters.map(async (read, at) => ({
      perSecond: systems[at]?.rows[0]?.perSecond,
      cpuSecondsPer10k: await read(),
    })),
  );
}

/** Returns the seconds until the nodes have no more work in the background. A check of files is too slow to show in their CPU time. */
export async function settle(cluster: RealCluster): Promise<number> {
  let [calmSeconds, progressSecond, unchecked] = [0, 0, 0];
  for (let seconds = 1; seconds - progressSecond <= maxBusySeconds; seconds++) {
    const [beforeMs, uncheckedBefore] = [await cpuOfNodes(cluster), unchecked];
    await delay(1_000);
    unchecked = await uncheckedFiles(cluster);
    if (unchecked < uncheckedBefore) progressSecond = seconds;
    const isCalm = unchecked === 0 && (await cpuOfNodes(cluster)) - beforeMs < settledMs;
    calmSeconds = isCalm ? calmSeconds + 1 : 0;
    if (calmSeconds === 2) return seconds;
  }
  throw new Error(`The nodes are still busy after ${maxBusySeconds} s.`);
}

/** Of all nodes; NaN if one does not answer. */
async function uncheckedFiles({ nodes }: RealCluster): Promise<number> {
  const answers = await Promise.all(nodes.map(({ httpPort }) => httpGet(httpPort, '/metrics')));
  const counts = answers.map((answer) => /^conclave_files_unchecked (\d+)$/m.exec(answer?.body ?? '')?.[1]);
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

/** Counts entries of the log, since the load generator does not count its warm-up. Nearly all of them are messages. */
async function startMeter(cluster: RealCluster): Promise<() => Promise<number>> {
  const [beforeMs, { commitIndex }] = [await cpuOfNodes(cluster), await cluster.leader()];
  return async () => {
    const entries = (await cluster.leader()).commitIndex - commitIndex;
    return Number(((10 * ((await cpuOfNodes(cluster)) - beforeMs)) / entries).toFixed(3));
  };
}

function cpuOfNodes(cluster: RealCluster): Promise<number> {
  return cpuOf(cluster.runningIds.map((id) => cluster.process(id).pid));
}
