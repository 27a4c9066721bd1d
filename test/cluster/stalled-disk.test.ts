/** A stall stops the thread of a leader that writes synchronously, as it does for one message after the other. Any other leader keeps running. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { setDiskHanging } from '../harness/hanging-disk.ts';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

/** With a slow disk, a leader never writes synchronously. */
const patienceMs = 20_000;
const password = 'a long walk in the park';

t.setTimeout(fileTimeoutMs);

t.test(
  'a leader whose synchronous write stalls is replaced, and no message is lost or doubled',
  async (t) => {
    const directory = t.testdir();
    const preload = fileURLToPath(new URL('support/stall-writes.cjs', import.meta.url));
    Object.assign(process.env, { STALL_DIRECTORY: directory, NODE_OPTIONS: `--require "${preload}"` });
    const cluster = await RealCluster.start({ label: 'stalled' });
    const client = connect({ nodes: cluster.httpAddresses });
    t.teardown(async () => {
      await client.close();
      await cluster.dispose();
    });
    await client.register('ann', password);
    await client.login('ann', password);
    const sequences: unknown[] = [];
    const send = async () => {
      const outcome = await client.send('ann', `message ${sequences.length}`);
      sequences.push(outcome.kind === 'receipt' ? outcome.value.sequence : outcome);
    };

    const { id, term } = await cluster.leader();
    const fileOf = (name: string) => join(directory, `${name}-${cluster.process(id).pid}`);
    writeFileSync(fileOf('stall'), '');
    const endMs = performance.now() + patienceMs;
    while (!existsSync(fileOf('stalled')) && performance.now() < endMs) await send();
    if (!existsSync(fileOf('stalled'))) {
      t.pass('the stall', { skip: 'needs a disk on which a message takes less than 5 ms' });
      return;
    }
    await send();
    t.not(client.node, id, 'another node answers during the stall');

    rmSync(fileOf('stalled'));
    await send();
    await cluster.leader(term);
    await cluster.converged();
    t.same(
      sequences.filter((sequence, at) => sequence !== at + 1),
      [],
    );
  },
);

t.test('the readers of a leader whose disk hangs get their messages from another node', async (t) => {
  const cluster = await RealCluster.start({ label: 'hanging', disksCanHang: true });
  const [ann, bob] = [connect({ nodes: cluster.httpAddresses }), connect({ nodes: cluster.httpAddresses })];
  t.teardown(async () => {
    await Promise.all([ann.close(), bob.close()]);
    await cluster.dispose();
  });
  for (const [name, client] of Object.entries({ ann, bob })) {
    await client.register(name, password);
    await client.login(name, password);
  }
  const texts: string[] = [];
  bob.onMessage(({ text }) => void texts.push(text));
  const { id } = await cluster.leader();
  const line = await LineClient.open(cluster.node(id).chatPort);
  await line.ask(`2|ann|${password}`);

  setDiskHanging(cluster.dataPath(id), true);
  t.match(await ann.send('bob', 'hello'), { kind: 'receipt' });
  await until('bob has the message', patienceMs, () => texts.length > 0);
  t.match(await line.next(patienceMs), /^Error UNAVAILABLE/);
  await line.closed();
  t.match(await cluster.get(id, '/readyz'), { status: 503 });

  setDiskHanging(cluster.dataPath(id), false);
  await cluster.ready(id);
  await cluster.converged();
  t.same(texts, ['hello']);
});
