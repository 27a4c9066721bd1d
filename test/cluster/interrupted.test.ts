/** Commands get a signal while they write. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { programArguments } from '../harness/built-programs.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ label: 'interrupted', nodes: 1, logLevel: 'warn' });
t.teardown(() => cluster.dispose({ keep: !t.passing() }));

/** The command cannot end by itself: nobody writes its input or reads its output. */
async function interrupt(
  words: readonly string[],
  awaited: string,
  signal: NodeJS.Signals,
): Promise<unknown> {
  const child = spawn(process.execPath, [...programArguments('admin'), ...words], { cwd: cluster.root });
  const exit = once(child, 'exit');
  await until(awaited, 60_000, () => existsSync(join(cluster.root, awaited))).finally(() =>
    child.kill(signal),
  );
  return (await exit)[0];
}

const leftovers = (): string[] =>
  readdirSync(cluster.root).filter((name) => /\.(saving|restoring)$/.test(name));

t.before(async () => {
  const client = connect({ nodes: cluster.httpAddresses });
  await client.register('ann', 'secret pw');
  await client.login('ann', 'secret pw');
  // More than a pipe holds.
  await Promise.all(Array.from({ length: 500 }, () => client.send('ann', 'x'.repeat(8_000))));
  await client.close();
  await cluster.stopAll();
});

t.test('interrupted: a rescue leaves no unencrypted copy', async (t) => {
  const words = ['backup', '-', '--survivor', cluster.dataPath(1), '--scratch', cluster.root];
  for (const signal of ['SIGINT', 'SIGHUP'] as const)
    t.same([await interrupt(words, 'node-1.saving/identity.json', signal), leftovers()], [130, []], signal);
});

t.test('interrupted: a restore leaves no directory', async (t) => {
  const code = await interrupt(['restore', '-', '--data', 'new'], 'new.restoring/state-2', 'SIGTERM');
  t.same([code, leftovers()], [130, []]);
});
