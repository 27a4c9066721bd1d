/** A node whose log lines cannot be written, or whose log is rotated. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

/** Their log lines are more than a pipe holds. */
const requests = 600;
const skip = existsSync('/dev/full') ? false : 'needs /dev/full (Linux)';
const scripts = {
  'nobody reads its output': 'mkfifo "$0" && exec "$@" 2<>"$0"',
  'the disk of its output is full': 'exec "$@" >/dev/full 2>&1',
};

t.setTimeout(fileTimeoutMs);

for (const [fault, script] of Object.entries(scripts)) {
  t.test(`log output: a node serves and stops cleanly when ${fault}`, { skip }, async (t) => {
    const cluster = await RealCluster.prepare({ label: 'log-output', nodes: 1, logLevel: 'debug' });
    t.teardown(() => cluster.dispose());
    cluster.run(1, ['sh', '-c', script, join(cluster.root, 'pipe')]);
    await cluster.ready(1);
    const ann = await LineClient.open(cluster.node(1).chatPort);
    // Starts a child process, which must not make the output blocking.
    await ann.ask('1|ann|pw');
    let answered = 0;
    while (answered < requests && (await cluster.get(1, '/healthz')) !== null) answered++;
    t.equal(answered, requests);
    t.match(await cluster.end(1, 'SIGTERM'), { code: 0 });
  });
}

t.test('log output: the signal of a log rotation does not open the debugger', async (t) => {
  const cluster = await RealCluster.start({ label: 'log-output', nodes: 1 });
  t.teardown(() => cluster.dispose());
  cluster.signal(1, 'SIGUSR1');
  await cluster.ready(1);
  t.match(await cluster.end(1, 'SIGTERM'), { code: 0 });
  t.notMatch(cluster.report(1), /debugger|inspector/i);
});
