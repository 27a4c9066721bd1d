/** Reduces a failing plan to few faults and actions that still fail in the same way. */
import type { Violation } from '../checkers/history.ts';
import type { Plan } from './plan.ts';
import type { RunReport } from './run.ts';

/** Limit for the runs of one search. */
const MOST_RUNS = 400;

export async function shrink(
  plan: Plan,
  run: (plan: Plan) => Promise<RunReport>,
  tell: (line: string) => void,
  mostRuns = MOST_RUNS,
): Promise<Plan> {
  const first = await run(plan);
  const [wanted] = first.findings;
  if (wanted === undefined) return plan;
  let runs = 1;
  const fails = async (smaller: Plan): Promise<boolean> => {
    if (runs >= mostRuns) return false;
    runs++;
    return (await run(smaller)).findings.some((finding) => signatureOf(finding) === signatureOf(wanted));
  };
  let small = await shortened(plan, first, fails);
  for (let size = -1; size !== small.faults.length + small.actions.length;) {
    size = small.faults.length + small.actions.length;
    small = { ...small, faults: await fewest(small.faults, (faults) => fails({ ...small, faults })) };
    const kept = small;
    small = {
      ...kept,
      actions: await fewest(kept.actions, (actions) => fails({ ...kept, actions: actions })),
    };
    tell(`${runs} runs: ${small.faults.length} faults, ${small.actions.length} operations`);
  }
  return small;
}

/** The kind alone is too little: without its operations, a plan has refusals of its own, because the sessions expire. */
function signatureOf({ kind, text }: Violation): string {
  return `${kind} ${text.split('\n', 1).join().replaceAll(/\d+/g, '')}`;
}

/** Drops what is planned for after the failure. */
async function shortened(
  plan: Plan,
  { findings }: RunReport,
  fails: (plan: Plan) => Promise<boolean>,
): Promise<Plan> {
  const endMs = Math.min(plan.endMs, (findings[0]?.atMs ?? plan.endMs) + 1);
  const shorter = {
    ...plan,
    endMs,
    faults: plan.faults.filter(({ atMs }) => atMs <= endMs),
    actions: plan.actions.filter(({ atMs }) => atMs <= endMs),
  };
  return (await fails(shorter)) ? shorter : plan;
}

/** Removes halves, quarters and so on while the rest still fails (Zeller's delta debugging). */
async function fewest<Item>(
  items: readonly Item[],
  fails: (items: readonly Item[]) => Promise<boolean>,
): Promise<readonly Item[]> {
  let kept = items;
  for (let size = Math.ceil(kept.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let from = 0; from < kept.length;) {
      const without = [...kept.slice(0, from), ...kept.slice(from + size)];
      if (await fails(without)) kept = without;
      else from += size;
    }
  }
  return kept;
}
