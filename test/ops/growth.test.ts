/** The normal way in: one node, then two more, each started from its archive of `conclave keys --bundle`. */
import { spawnSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { checkout, programArguments } from '../harness/built-programs.ts';
import { NodeProcess } from '../harness/node-process.ts';
import { freePorts } from '../harness/ports.ts';
import { until } from '../harness/until.ts';

t.setTimeout(fileTimeoutMs);
const readyMs = 60_000;
const password = 'correct horse battery';

t.test(
  'growth: a cluster of one node becomes one of three, and survives the loss of the first',
  async (t) => {
    const root = t.testdir({ desk: {} });
    const desk = join(root, 'desk');
    const configPath = join(desk, 'cluster.config.json');
    const ports = await freePorts(9);
    const nodes = [1, 2, 3].map((id) => {
      const [peerPort = 0, chatPort = 0, httpPort = 0] = ports.slice(3 * (id - 1));
      return { id, host: '127.0.0.1', peerPort, chatPort, httpPort };
    });
    const admin = (...words: readonly string[]): string => {
      const args = [...programArguments('admin'), ...words, '--config', configPath];
      const { status, stdout, stderr } = spawnSync(process.execPath, args, {
        cwd: checkout,
        encoding: 'utf8',
      });
      if (status !== 0) throw new Error(`${words.join(' ')}\n${stdout}${stderr}`);
      return stdout;
    };
    const list = (count: number): Promise<void> =>
      writeFile(configPath, JSON.stringify({ nodes: nodes.slice(0, count), registration: 'open' }));
    const start = async (id: number): Promise<NodeProcess> => {
      const machine = join(root, `machine-${id}`);
      await mkdir(machine);
      spawnSync('tar', ['--extract', '--file', join(desk, `node-${id}.tar`), '--directory', machine]);
      const node = new NodeProcess({
        id,
        configPath: join(machine, 'cluster.config.json'),
        dataPath: join(machine, 'data'),
      });
      t.teardown(() => node.end('SIGKILL'));
      const isReady = () =>
        node.exit !== null || node.output.some((line) => line.startsWith(`node ${id} ready`));
      await until(`node ${id} is ready`, readyMs, isReady);
      if (node.exit !== null) throw new Error(node.output.join('\n'));
      return node;
    };

    await list(1);
    admin('keys', '--bundle');
    const first = await start(1);
    const client = connect({
      nodes: nodes.map(({ host, httpPort }) => ({ host, port: httpPort })),
      ca: await readFile(join(desk, 'keys', 'ca.pem'), 'utf8'),
    });
    t.teardown(() => client.close());
    await client.register('ann', password);
    t.match(await client.login('ann', password), { kind: 'receipt' });
    t.match(await client.send('ann', 'written to one node'), { kind: 'receipt' });

    await list(3);
    admin('keys', '--bundle');
    for (const id of [2, 3]) {
      await start(id);
      t.match(admin('members', 'add', `${id}`), `Node ${id} is a voter.`);
    }
    t.match(await client.send('ann', 'written to three nodes'), { kind: 'receipt' });

    await first.end('SIGKILL');
    t.match(await client.send('ann', 'written without the first'), { kind: 'receipt' });
    const everything = admin('export', '--without-files');
    for (const text of ['to one node', 'to three nodes', 'without the first']) {
      t.ok(everything.includes(`written ${text}`), text);
    }
  },
);
