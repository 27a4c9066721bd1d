/** Power cuts before a term, an entry or a commit index is written. */
import t from 'tap';
import { TestCluster } from './support/test-cluster.ts';

const neverMs = 1e9;

t.test('power cut: a candidate whose vote was not written does not lead its term twice', async (t) => {
  for (let seed = 1; seed <= 8; seed++) {
    const cluster = await TestCluster.led(3, {}, seed);
    await cluster.clock.advance(300);
    const { led, network } = cluster;
    const [candidate = led, voter = led] = cluster.followers;
    const { term } = led.engine.status();
    cluster.syncMs = (node) => (node === candidate.id ? neverMs : 10);
    void led.engine.transferLeader(candidate.id);
    await cluster.until('a vote', () => voter.engine.status().term > term);
    network.silence(candidate.id, voter.id);
    void candidate.engine.propose(Buffer.from('unconfirmed'));
    await cluster.clock.advance(50);
    cluster.crash(candidate.id);
    cluster.crash(led.id);

    cluster.syncMs = null;
    network.heal(voter.id);
    await cluster.start(candidate.id);
    t.match(await cluster.propose(candidate.id, 'confirmed'), { kind: 'applied' });
    await cluster.start(led.id);
    await cluster.converge();
    for (const { events } of cluster.nodes) t.same(events, ['applied confirmed'], `seed ${seed}`);
    await cluster.stopAll();
  }
});

t.test('power cut: a torn write does not commit the entries that it was to replace', async (t) => {
  for (let bytes = 0; bytes <= 240; bytes += 20) {
    const cluster = await TestCluster.led(3);
    await cluster.clock.advance(300);
    const old = cluster.led;
    cluster.network.isolate(old.id, 'cut');
    void old.engine.propose(Buffer.from('unconfirmed'));
    await cluster.until('another leader', () => (cluster.leader ?? old) !== old);
    await cluster.propose(cluster.led.id, 'confirmed');

    const { lastIndex } = old.engine.status();
    const isReplacing = (): boolean => old.engine.status().lastIndex !== lastIndex;
    cluster.syncMs = (node) => (node === old.id && isReplacing() ? neverMs : 0);
    cluster.network.heal(old.id);
    await cluster.until('the entries of the new leader', isReplacing);
    await cluster.clock.advance(1);
    cluster.crash(old.id, { kind: 'first-bytes', bytes });

    cluster.syncMs = null;
    const { events } = await cluster.start(old.id);
    await cluster.until('an applied entry', () => events.length > 0);
    t.same(events, ['applied confirmed'], `torn after ${bytes} bytes`);
    await cluster.stopAll();
  }
});

t.test('power cut: the first read of a single node covers what it had confirmed', async (t) => {
  const cluster = await TestCluster.led(1);
  await cluster.clock.advance(300);
  t.match(await cluster.propose(1, 'confirmed'), { kind: 'applied' });
  cluster.crash(1);
  const { engine, events } = await cluster.start(1);
  cluster.syncMs = () => 10;
  t.same(await cluster.finish(engine.barrier().then(() => [...events])), ['applied confirmed']);
  await cluster.stopAll();
});
