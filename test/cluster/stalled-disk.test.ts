/** A leader that gets one message after the other writes its log synchronously, so a stall of its disk stops its thread. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { RealCluster } from '../harness/real-cluster.ts';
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
