/** Moves the leadership under load, as `conclave transfer` does. All nodes keep running, and no request of a library client may fail. */
import { setTimeout as delay } from 'node:timers/promises';
import { seededRandom } from '../../../src/base/prng.ts';
import type { RealCluster } from '../real-cluster.ts';
import { MemberOperator } from './member-changes.ts';
import { quantile, worstGapMs } from './outages.ts';
import { type LoadContext, leaderBeforeFault, runUnderLoad } from './under-load.ts';
import { loadFailures } from './violations.ts';

export interface TransferOptions {
  readonly transfers: number;
  /** Sends per second of all writers together. */
  readonly rate: number;
  readonly writers: number;
  readonly seed: number;
  readonly label?: string;
  /** Prints progress. */
  readonly tell?: (line: string) => void;
}

interface Gaps {
  /** The longest time without an acknowledgement, of the worst writer: from the request until `watchMs` after its answer. */
  readonly gapMs: number;
  /** The same for the `watchMs` that follow. */
  readonly calmMs: number;
}

/** Longer than the clients take to move to the new leader. */
const watchMs = 400;

export async function runTransfers(cluster: RealCluster, options: TransferOptions) {
  const { transfers, rate, writers, seed } = options;
  const operator = await MemberOperator.of(cluster);
  const all: Gaps[] = [];
  const played = await runUnderLoad(cluster, { ...options, random: seededRandom(seed) }, async (stage) => {
    while (all.length < transfers) {
      const { id } = await leaderBeforeFault(cluster, stage);
      const next = (id % cluster.nodes.length) + 1;
      const gaps = await gapsAround(() => operator.transfer(next), stage);
      all.push(gaps);
      options.tell?.(`transfer ${all.length}, node ${id} to ${next}: longest gap ${gaps.gapMs} ms`);
    }
  });
  const { violations, others, unknown, rejected, ...verdict } = played.verdict;
  const failed = unknown + rejected;
  const failures = [...loadFailures(played)];
  if (failed > 0) failures.push(`${failed} requests of library clients did not end with a receipt`);
  const gapsMs = all.map(({ gapMs }) => gapMs);
  return {
    nodes: cluster.nodes.length,
    writers,
    rate,
    seed,
    transfers,
    failed,
    ...verdict,
    otherViolations: others,
    gapsMs,
    p50Ms: quantile(gapsMs, 0.5),
    maxMs: quantile(gapsMs, 1),
    calmMaxMs: Math.max(...all.map(({ calmMs }) => calmMs)),
    failures,
  };
}

async function gapsAround(transfer: () => Promise<void>, stage: LoadContext): Promise<Gaps> {
  const fromMs = performance.now();
  await transfer();
  const toMs = performance.now() + watchMs;
  await delay(2 * watchMs);
  await stage.goesOn();
  const times = [...stage.recorder.acknowledgedAt.values()];
  const worst = (from: number, to: number): number => Math.round(10 * worstGapMs(times, from, to)) / 10;
  return { gapMs: worst(fromMs, toMs), calmMs: worst(toMs, toMs + watchMs) };
}
