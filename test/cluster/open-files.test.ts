/** More clients than the node's process may have open files. */
import { spawnSync } from 'node:child_process';
import { connect as connectSocket } from 'node:net';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

const openFiles = 300;
const skip =
  spawnSync('prlimit', ['--version']).status === 0 ? false : 'needs prlimit (Debian package util-linux)';

t.setTimeout(fileTimeoutMs);

for (const tls of [false, true]) {
  t.test(
    `open files: a node refuses further clients, and goes on storing messages (TLS: ${tls})`,
    { skip },
    async (t) => {
      const cluster = await RealCluster.start({ label: 'open-files', nodes: 1, tls });
      t.teardown(() => cluster.dispose());
      await cluster.end(1);
      cluster.run(1, ['prlimit', `--nofile=${openFiles}`]);
      await cluster.ready(1);
      const ann = connect({ nodes: cluster.httpAddresses, trust: cluster.trust, giveUpMs: 30_000 });
      t.teardown(() => ann.close());
      ann.onMessage(() => undefined);
      await ann.register('ann', 'pw');
      await ann.login('ann', 'pw');

      const { host, chatPort, httpPort } = cluster.node(1);
      const crowd = Array.from({ length: 2 * openFiles }, (_, at) => {
        const socket = connectSocket(at % 2 === 0 ? chatPort : httpPort, host);
        return socket.on('error', () => socket.destroy()).resume();
      });
      await until(
        'the excess is refused',
        30_000,
        async () => crowd.filter(({ closed }) => closed).length > openFiles,
      );
      // Enough for the store to begin new files.
      const outcomes = await Promise.all(
        Array.from({ length: 3_000 }, () => ann.send('ann', 'x'.repeat(8_000))),
      );
      t.strictSame([...new Set(outcomes.map(({ kind }) => kind))], ['receipt'], cluster.report(1, 1));

      for (const socket of crowd) socket.destroy();
      const { alarms } = await until('the node accepts clients again', 30_000, () => cluster.status(1));
      t.match(alarms, [/^open files: .* limit of 300;/]);
    },
  );
}
