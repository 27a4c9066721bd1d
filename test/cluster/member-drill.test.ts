/** A short drill with member changes, kills and partitions under load. */
import t from 'tap';
import { membersDrillSize, runMembers } from '../harness/drill/members.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ ...membersDrillSize, proxied: true, label: 'member-drill' });
t.teardown(() => cluster.dispose({ keep: !t.passing() }));

t.test('members: nothing acknowledged is lost during member changes, kills and partitions', async (t) => {
  const told: string[] = [];
  const tell = (line: string) => told.push(line);
  const report = await runMembers(cluster, { changes: 3, rate: 200, writers: 2, seed: 4, tell });
  t.same(report.failures, []);
  t.match(report, { changes: 3, lost: 0, duplicated: 0, reordered: 0, otherViolations: 0 });
  t.ok(report.acknowledged > 0);
  t.equal(report.partitions, told.filter((line) => /cut off|silenced|parted|deaf/.test(line)).length);
  t.ok(report.members.length >= 3 && report.members.length <= 5);
});
