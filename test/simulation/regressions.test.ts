import t from 'tap';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { loadRegressions } from './regressions.ts';
import { simulatePlan } from './simulate.ts';

t.setTimeout(fileTimeoutMs);

t.test('simulation: plans that once exposed a bug pass', async (t) => {
  const found = loadRegressions();
  t.ok(found.length > 0);
  for (const { name, plan } of found) {
    const { findings } = await simulatePlan(plan, null);
    t.same(findings, [], name);
  }
});
