/** Runs one seed or plan, optionally with a mutant. */
import { findMutant } from './mutants/list.ts';
import { makePlan, type Plan } from './plan.ts';
import type { ProfileName } from './profiles.ts';
import { Run, type RunReport } from './run.ts';
import { chooseBounds } from './small-bounds.ts';
import type { Trace } from './trace.ts';

export interface SimulationOptions {
  readonly seed: number;
  readonly seconds: number;
  readonly nodes: number | null;
  readonly profile: ProfileName | null;
  readonly mutant: string | null;
  readonly trace?: Trace;
}

export function planOf({ seed, seconds, nodes, profile, mutant }: SimulationOptions): Plan {
  const chosen = profile ?? (mutant === null ? 'everything' : findMutant(mutant).profile);
  return makePlan({ seed, seconds, nodes, profile: chosen });
}

export function simulateSeed(options: SimulationOptions): Promise<RunReport> {
  return simulatePlan(planOf(options), options.mutant, options.trace);
}

export async function simulatePlan(plan: Plan, mutant: string | null, trace?: Trace): Promise<RunReport> {
  const bounds = chooseBounds(plan);
  for (const bound of bounds) trace?.add(bound);
  // Cutting each append of a long window leaves gaps in every repetition too, and the leader's repetitions multiply.
  const hasLongWindows = bounds.some((bound) => bound.includes('driver.ts MAX_MESSAGE_BYTES'));
  const undo = mutant === null ? null : findMutant(mutant).patch?.();
  try {
    const wiring = mutant === null ? {} : { wiring: findMutant(mutant).wiring };
    const run = new Run(hasLongWindows ? { ...plan, smallAppends: false } : plan, {
      ...wiring,
      ...(trace === undefined ? {} : { trace }),
    });
    return await run.execute();
  } finally {
    undo?.();
  }
}
