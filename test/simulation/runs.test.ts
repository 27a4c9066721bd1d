/** A run of each profile. `npm run simulate` runs many seeds. */
import t from 'tap';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { profileNames } from './profiles.ts';
import { simulateSeed } from './simulate.ts';

const plain = { nodes: null, mutant: null };

t.setTimeout(fileTimeoutMs);

t.test('simulation: each seed gives another run', async (t) => {
  const hashes = new Set<string>();
  for (let seed = 1; seed <= 5; seed++) {
    hashes.add((await simulateSeed({ ...plain, seed, seconds: 10, profile: 'network' })).traceHash);
  }
  t.equal(hashes.size, 5);
});

t.test(
  'simulation: every profile injects its faults without a violation, and a seed repeats exactly',
  async (t) => {
    for (const profile of profileNames) {
      const options = { ...plain, seed: 101, seconds: 20, profile };
      const report = await simulateSeed(options);
      t.same(await simulateSeed(options), report, 'the same report and trace');
      t.same(report.findings, [], profile);
      t.ok((report.outcomes.get('send: receipt') ?? 0) > 5, 'messages were acknowledged');
    }
  },
);

t.test('simulation: lagging followers get entries from the spool', async (t) => {
  let reads = 0;
  for (let seed = 1; seed <= 20 && reads === 0; seed++) {
    const { findings, happened } = await simulateSeed({ ...plain, seed, seconds: 30, profile: 'lagging' });
    t.same(findings, []);
    reads = happened.get('spool files read') ?? 0;
  }
  t.ok(reads > 0);
});

t.test('simulation: messages expire in the profile retention', async (t) => {
  const report = await simulateSeed({ ...plain, seed: 9, seconds: 10, profile: 'retention' });
  t.same(report.findings, []);
  t.ok((report.happened.get('conversations trimmed') ?? 0) > 0);
});

t.test('simulation: a single node keeps the same promises', async (t) => {
  const report = await simulateSeed({ ...plain, nodes: 1, seed: 1, seconds: 60, profile: 'stalls' });
  t.same(report.findings, []);
  t.ok((report.happened.get('node starts') ?? 0) > 1);
});

t.test(
  'simulation: an entry that is applied during the last downloads is no difference of states',
  async (t) => {
    const { findings } = await simulateSeed({ ...plain, seed: 17, seconds: 100, profile: 'files' });
    t.same(findings, []);
  },
);
