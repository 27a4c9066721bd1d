import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { runAdmin } from './support/admin.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);

t.test(
  'deleted data: running nodes raise an alarm, confirm nothing more, and still make a backup',
  async (t) => {
    const cluster = await RealCluster.start({ label: 'deleted' });
    t.teardown(() => cluster.dispose());
    const register = async (user: string) =>
      (await LineClient.open(cluster.node(1).chatPort)).ask(`1|${user}|pw`);
    t.match(await register('ann'), /^New account/);
    await rm(join(cluster.root, 'data'), { recursive: true, maxRetries: 5 });
    for (const id of cluster.runningIds) {
      await until(`node ${id} has both alarms`, 30_000, async () =>
        /has deleted wal\/.*writes are refused/.test(`${(await cluster.status(id))?.alarms}`),
      );
    }
    t.match(await register('bob'), /LOW_SPACE/);
    t.match(await runAdmin(cluster, 'backup', join(cluster.root, 'backup')), {
      code: 0,
      text: /It is whole/,
    });
  },
);
