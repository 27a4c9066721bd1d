import { existsSync } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { exportChat } from '../../../src/cli/transfer/export-command.ts';
import { startNodes, testOperatorKey } from '../../harness/gateway.ts';

t.test('export: writes to standard output for the file name -, as without a name', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const places = nodes.map(({ id, httpPort, chatPort }) => ({
    id,
    host: '127.0.0.1',
    peerPort: id,
    chatPort,
    httpPort,
  }));
  const directory = t.testdir({
    'cluster.config.json': JSON.stringify({ profile: 'loopback-demo', nodes: places }),
    'cluster.key': Buffer.from(testOperatorKey).toString('hex'),
  });
  await chmod(join(directory, 'cluster.key'), 0o600);
  const args = {
    text: (name: string) => (name === 'config' ? join(directory, 'cluster.config.json') : undefined),
    number: () => undefined,
    integer: () => undefined,
    has: () => false,
    operands: [],
  };
  const written = async (operands: readonly string[]): Promise<string> => {
    const stdout = new PassThrough();
    const restore = t.intercept(process, 'stdout', { value: stdout });
    t.equal(await exportChat(args, operands), 0);
    restore.restore();
    return text(stdout.end());
  };
  const lines = (await written([])).trimEnd().split('\n');
  t.match(JSON.parse(lines.at(-1) ?? ''), { kind: 'end' });
  t.strictSame((await written(['-'])).trimEnd().split('\n'), lines);
  t.notOk(existsSync('-'));
});
