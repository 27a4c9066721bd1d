import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { lackingFor } from '../harness/disk-image.ts';
import { compactionFor, runPowerCuts } from '../harness/drill/power-cuts.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const lacking = lackingFor('ext4');
const skip = lacking === null ? false : `needs ${lacking}`;
const rate = 100;
const options = {
  nodes: 1,
  fileSystem: 'ext4',
  config: { compaction: compactionFor(rate) },
  label: 'power',
} as const;

t.test('power cut: a file system keeps what was synced, and loses the rest', { skip }, async (t) => {
  const cluster = await RealCluster.prepare(options);
  t.teardown(() => cluster.dispose());
  const root = cluster.dataPath(1);
  await nodeDisk(root).replace('synced', Buffer.from('kept'));
  let attempts = 0;
  // The kernel is free to write it early.
  await until('an unsynced write is lost', 60_000, async () => {
    const path = join(root, `unsynced-${attempts++}`);
    await writeFile(path, 'lost');
    await cluster.disks[0]?.cutPower();
    return (await readFile(path, 'utf8').catch(() => '')) === '';
  });
  t.equal(await readFile(join(root, 'synced'), 'utf8'), 'kept');
});

t.test('power cut: a single node keeps all acknowledged messages and files', { skip }, async (t) => {
  const cluster = await RealCluster.start(options);
  t.teardown(() => cluster.dispose({ keep: !t.passing() }));
  const report = await runPowerCuts(cluster, { cuts: 2, rate, writers: 2, seed: 1 });
  t.same(report.failures, []);
  t.match(report, { cuts: 2, lost: 0, duplicated: 0, reordered: 0 });
  t.ok(report.acknowledged > 0 && report.files > 0);
});
