/** Measures Conclave and other systems in turns, so that all of them meet the same conditions on the machine. */
import { errorCodeOf } from '../../../src/base/system-error.ts';
import { type BenchPlan, type BenchRow, LoadGenerator } from './run.ts';
import { formatTable } from './table.ts';
import type { BenchTarget } from './target.ts';

export interface SystemFigures {
  readonly name: string;
  readonly durability: string;
  /** For each level of load, the round with the median throughput, and the throughput of all rounds. */
  readonly rows: readonly (BenchRow & { readonly roundsPerSecond: readonly number[] })[];
}

export async function compare(
  targets: readonly BenchTarget[],
  plan: BenchPlan,
  rounds: number,
): Promise<SystemFigures[]> {
  const systems = targets.map((target) => ({
    target,
    load: new LoadGenerator(target),
    rows: [] as BenchRow[],
  }));
  try {
    for (const { target, load } of systems) {
      await load.open(plan);
      await target.flush?.();
    }
    for (let round = 1; round <= rounds; round++) {
      console.error(`round ${round} of ${rounds}`);
      for (const inFlight of plan.inFlight) {
        for (const { target, load, rows } of systems) {
          const others = targets.flatMap((other) =>
            other === target ? [] : (other.backgroundPids?.() ?? []),
          );
          rows.push(await whileStopped(others, () => load.measure(inFlight, plan)));
          await target.flush?.();
        }
      }
    }
  } finally {
    for (const { load } of systems) load.close();
  }
  return systems.map(({ target: { name, durability }, rows }) => ({
    name,
    durability,
    rows: medianRows(rows),
  }));
}

async function whileStopped<Result>(pids: readonly number[], work: () => Promise<Result>): Promise<Result> {
  const resume = (): void => signalAll(pids, 'SIGCONT');
  // A stopped process would not notice the end of its parent.
  process.once('exit', resume);
  try {
    signalAll(pids, 'SIGSTOP');
    return await work();
  } finally {
    process.off('exit', resume);
    resume();
  }
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if (errorCodeOf(error) !== 'ESRCH') throw error;
    }
  }
}

export function medianRows(rows: readonly BenchRow[]): SystemFigures['rows'] {
  return [...new Set(rows.map(({ inFlight }) => inFlight))].flatMap((level) => {
    const rounds = rows.filter(({ inFlight }) => inFlight === level);
    const median = rounds.toSorted((a, b) => a.perSecond - b.perSecond)[(rounds.length - 1) >> 1];
    return median === undefined
      ? []
      : { ...median, roundsPerSecond: rounds.map(({ perSecond }) => perSecond) };
  });
}

/** The first system is Conclave. */
export function comparisonTable(systems: readonly SystemFigures[]): string {
  const ratio = (ours: number | null, theirs: number | null) =>
    ours && theirs ? (ours / theirs).toFixed(2) : null;
  const lines = (systems[0]?.rows ?? []).flatMap((ours) =>
    systems.flatMap(({ name, rows }) =>
      rows
        .filter(({ inFlight }) => inFlight === ours.inFlight)
        .map((row) => ({
          'in flight': row.inFlight,
          system: name,
          'msg/s': row.perSecond,
          range: `${Math.min(...row.roundsPerSecond)}-${Math.max(...row.roundsPerSecond)}`,
          'p50 ms': row.p50Ms,
          'p99 ms': row.p99Ms,
          'load cpu %': row.loadCpuPercent,
          'cpu s/10k': row.serverCpuSecondsPer10k,
          'ours/its msg': ratio(ours.perSecond, row.perSecond),
          'ours/its cpu': ratio(ours.serverCpuSecondsPer10k, row.serverCpuSecondsPer10k),
        })),
    ),
  );
  return [...systems.map(({ name, durability }) => `${name}: ${durability}`), '', formatTable(lines)].join(
    '\n',
  );
}
