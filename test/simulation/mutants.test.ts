/** Every mutant is detected by a checker. `npm run simulate -- --mutants` searches from seed 1, with a larger budget. */
import t from 'tap';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { firstSeeds } from './mutants/first-seeds.ts';
import { mutants } from './mutants/list.ts';
import type { RunReport } from './run.ts';
import { simulateSeed } from './simulate.ts';

const SECONDS = 30;
/** Seeds tried per mutant; usually the first one detects it. */
const MOST_SEEDS = 150;

async function seedsUntilFound(mutant: string): Promise<number> {
  const first = firstSeeds[mutant] ?? 1;
  for (let seed = first; seed < first + MOST_SEEDS; seed++) {
    const { findings } = await simulateSeed({ seed, seconds: SECONDS, nodes: null, profile: null, mutant });
    if (findings.length > 0) return seed - first + 1;
  }
  return Number.POSITIVE_INFINITY;
}

async function runsWithoutMutant(): Promise<readonly RunReport[]> {
  const reports: RunReport[] = [];
  for (const profile of new Set(mutants.map((mutant) => mutant.profile))) {
    reports.push(await simulateSeed({ seed: 3, seconds: 3, nodes: null, profile, mutant: null }));
  }
  return reports;
}

t.setTimeout(fileTimeoutMs);

t.test('mutants: every planted bug is detected, and replaced methods are restored afterwards', async (t) => {
  const before = await runsWithoutMutant();
  for (const { name, description } of mutants) {
    t.ok((await seedsUntilFound(name)) <= MOST_SEEDS, `${name}: ${description}`);
  }
  t.same(await runsWithoutMutant(), before);
});
