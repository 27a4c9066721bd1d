/** Runs a single seed with a trace, or shrinks its plan. */
import { createWriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import { pathToFileURL } from 'node:url';
import { describeFault } from '../../../test/simulation/describe-fault.ts';
import type { Plan } from '../../../test/simulation/plan.ts';
import type { ProfileName } from '../../../test/simulation/profiles.ts';
import type { RunReport } from '../../../test/simulation/run.ts';
import { shrink } from '../../../test/simulation/shrink.ts';
import { planOf, simulatePlan } from '../../../test/simulation/simulate.ts';
import { writePlan } from '../../../test/simulation/stored-plan.ts';
import { Trace } from '../../../test/simulation/trace.ts';
import { bundle } from './bundle.ts';
import { describeFailure } from './report.ts';

export interface ReplayOptions {
  readonly firstSeed: number;
  readonly seconds: number;
  readonly nodes: number | null;
  readonly profile: ProfileName | null;
  readonly mutant: string | null;
  readonly smallBounds: boolean;
  /** Replaces the plan that the seed implies. */
  readonly plan: Plan | null;
  /** Where `plan` is from. */
  readonly planFile?: string | null;
  readonly traceFile: string | null;
  /** File to which the plan is written, for `--plan`. */
  readonly saveFile: string | null;
  readonly shrink: boolean;
  readonly tell: (line: string) => void;
}

type Simulate = (plan: Plan, trace?: Trace) => Promise<RunReport>;

export async function replay(options: ReplayOptions): Promise<number> {
  const { traceFile, saveFile, tell } = options;
  const simulate = await simulatorFor(options);
  let plan = options.plan ?? planOf({ ...options, seed: options.firstSeed });
  if (options.shrink) plan = await prepare(plan, simulate, tell);
  if (saveFile !== null) writePlan(saveFile, plan);
  const report = await runWithTrace(plan, simulate, traceFile);
  if (report.findings.length === 0) {
    tell(`seed ${plan.seed}: every promise held (trace hash ${report.traceHash})`);
    return 0;
  }
  tell(describeFailure(report, { ...options, planFile: saveFile ?? options.planFile ?? null }));
  return 1;
}

async function simulatorFor({ mutant, smallBounds }: ReplayOptions): Promise<Simulate> {
  const simulator: { simulatePlan: typeof simulatePlan } = smallBounds
    ? await import(pathToFileURL(await bundle('test/simulation/simulate.ts', true)).href)
    : { simulatePlan };
  return (plan, trace) => simulator.simulatePlan(plan, mutant, trace);
}

async function prepare(plan: Plan, simulate: Simulate, tell: ReplayOptions['tell']): Promise<Plan> {
  const small = await shrink(plan, simulate, tell);
  tell(
    `left: ${small.faults.length} of ${plan.faults.length} faults, ${small.actions.length} of ${plan.actions.length} operations`,
  );
  for (const { atMs, fault } of small.faults)
    tell(`  ${(atMs / 1_000).toFixed(3)} s  ${describeFault(fault)}`);
  return small;
}

async function runWithTrace(plan: Plan, simulate: Simulate, file: string | null): Promise<RunReport> {
  if (file === null) return simulate(plan);
  const output = createWriteStream(file);
  let isOver = false;
  // Operations that were pending at the end of the run finish later and do not belong to the trace.
  const write = (line: string): void => void (isOver || output.write(`${line}\n`));
  const report = await simulate(plan, new Trace(write));
  isOver = true;
  for (const { atMs, kind, text } of report.findings) {
    output.write(`${(atMs / 1_000).toFixed(4).padStart(9)} s  FOUND    ${kind}: ${text}\n`);
  }
  output.end();
  await finished(output);
  return report;
}
