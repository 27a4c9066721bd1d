/** Requests for operators only: the checkup of a node, its groups and its backup. */
import t from 'tap';
import { silentLogger } from '../../../src/base/logger.ts';
import { OperatorClient } from '../../../src/cli/cluster/operator-client.ts';
import { callerFor } from '../../../src/client/index.ts';
import { BackupRecord } from '../../../src/gateway/operations/backup-record.ts';
import { DiskMetrics } from '../../../src/gateway/operations/disk-metrics.ts';
import { plainTrust } from '../../../src/tls/trust.ts';
import { startNodes, testOperatorKey } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { MemoryDisk } from '../../harness/memory-disk.ts';

const disk = new MemoryDisk();
const storage = {
  disk,
  version: 'conclave 1.2.3',
  metrics: new DiskMetrics(),
  backups: await BackupRecord.open(disk, silentLogger),
  log: { bytes: 4_096 },
  state: { pendingBytes: 0, exportSnapshot: (): Promise<never> => Promise.reject(new Error('broken')) },
};
const { nodes, stop } = await startNodes(1, {}, { storage });
t.teardown(stop);
const port = nodes[0]?.httpPort ?? 0;
const address = { host: '127.0.0.1', port };
const client = new OperatorClient([address], testOperatorKey, callerFor(plainTrust));

t.test('checkup: reports the state of a node to operators only and leaves no file on its disk', async (t) => {
  t.equal((await fetch(`http://127.0.0.1:${port}/admin/checkup`)).status, 401);
  const before = await disk.list('.');
  const answer = await client.ask({ method: 'GET', path: '/admin/checkup' });
  t.match(answer, {
    kind: 'done',
    value: { node: 1, version: 'conclave 1.2.3', logBytes: 4_096, missingChunks: 0, backupFinishedMs: null },
  });
  t.match(answer, { value: { goneChunks: 0, uncheckedFiles: 0 } });
  t.match(answer, { value: { syncMs: { median: Number, slowest: Number }, disk: { freeBytes: Number } } });
  t.strictSame(await disk.list('.'), before);
});

t.test('checkup: names the cause if the disk takes no writes', async (t) => {
  const { before } = disk;
  disk.before = () => Promise.reject(new Error('EROFS: read-only file system'));
  const answer = await client.ask({ method: 'GET', path: '/admin/checkup' });
  disk.before = before;
  t.match(answer, { kind: 'refused', code: 'DISK_FAILED', text: /read-only/ });
});

t.test('groups: operators list the owner, size and access of each group, in pages', async (t) => {
  const line = await LineClient.open(nodes[0]?.chatPort ?? 0);
  await line.exchange('1|ann|password');
  await line.exchange('2|ann|password');
  await line.exchange('j|#zoo|secret');
  await line.exchange('j|#dev');
  line.close();
  const answer = await client.ask({ method: 'GET', path: '/admin/groups?after=' });
  t.match(answer, {
    kind: 'done',
    value: {
      groups: [
        { name: 'dev', owner: 'ann', members: 1, messages: 0, closed: false, port: null },
        { name: 'zoo', owner: 'ann', members: 1, messages: 0, closed: true, port: null },
      ],
      more: false,
    },
  });
  t.notMatch(JSON.stringify(answer), /secret|plain/);
  const rest = await client.ask({ method: 'GET', path: '/admin/groups?after=dev' });
  t.match(rest, { value: { groups: [{ name: 'zoo' }] } });
});

t.test('backup: a failed backup returns an error and does not block the next one', async (t) => {
  for (const _ of [1, 2]) {
    const failure = await client.read('/admin/backup', async () => undefined);
    t.match(failure, { kind: 'refused', code: 'INTERNAL' });
  }
});
