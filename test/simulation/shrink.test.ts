import t from 'tap';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { shrink } from './shrink.ts';
import { planOf, simulatePlan } from './simulate.ts';
import { Trace } from './trace.ts';

const options = { seed: 2, seconds: 30, nodes: null, profile: null, mutant: 'apply-twice' };

t.setTimeout(fileTimeoutMs);

t.test('shrink: a failing plan is reduced to a small one that fails in the same way', async (t) => {
  const plan = planOf(options);
  const first = await simulatePlan(plan, options.mutant);
  const small = await shrink(
    plan,
    (smaller) => simulatePlan(smaller, options.mutant),
    () => undefined,
    60,
  );
  const again = await simulatePlan(small, options.mutant);
  t.equal(again.findings[0]?.kind, first.findings[0]?.kind);
  t.ok(small.faults.length < plan.faults.length && small.faults.length <= 3, `${small.faults.length} faults`);
  t.ok(
    small.actions.length < plan.actions.length / 2,
    `${small.actions.length} of ${plan.actions.length} actions`,
  );
  t.ok(small.endMs < plan.endMs);
});

t.test('shrink: another failure of the same kind does not replace the first one', async (t) => {
  const plan = planOf({ ...options, seconds: 7 });
  const report = await simulatePlan(plan, null);
  const run = async ({ actions }: typeof plan) => {
    const text = actions.length < 2 ? 'send of ann' : `delete of eve, asked at ${actions.length} s`;
    return { ...report, findings: [{ kind: 'refused' as const, text, atMs: plan.endMs }] };
  };
  t.equal((await shrink(plan, run, () => undefined)).actions.length, 2);
});

t.test('trace: it does not change the run, and contains messages and faults', async (t) => {
  const lines: string[] = [];
  const plan = planOf({ ...options, mutant: null });
  const silent = await simulatePlan(plan, null);
  const report = await simulatePlan(plan, null, new Trace((line) => void lines.push(line)));
  t.same(report, silent);
  const text = lines.join('\n');
  t.match(text, /\d → \d {4}term \d+: vote for me/);
  t.match(text, /\d → \d {4}term \d+: append entry \d+\/\d+ after \d+\/\d+, committed \d+/);
  t.match(text, /users {4}ann sends "ann 1" to /);
  t.match(text, /FAULT {4}(node|machine) \d /);
});
