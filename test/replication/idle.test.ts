/** A cluster that nobody uses sends few heartbeats, and serves the next request as fast as ever. */
import t from 'tap';
import { formats } from '../../src/replication/formats/versions.ts';
import { countFrames } from './support/count-frames.ts';
import { TestCluster } from './support/test-cluster.ts';

async function idleCluster(seed = 1): Promise<TestCluster> {
  const cluster = await TestCluster.led(3, {}, seed);
  await cluster.propose(1, 'before');
  await cluster.clock.advance(10_000);
  return cluster;
}

t.test(
  'idle: without requests, a node handles about one message a second, and nobody campaigns',
  async (t) => {
    const cluster = await idleCluster();
    const { term } = cluster.led.engine.status();
    const frames = countFrames(cluster, 'raft');
    await cluster.clock.advance(60_000);
    t.ok(frames.count <= 4 * 62, `${frames.count} frames in a minute between three nodes`);
    t.ok(frames.count >= 4 * 55, 'heartbeats and their answers go on');
    for (const { engine } of cluster.nodes) t.match(engine.status(), { term, alarms: [] });
    await cluster.stopAll();
  },
);

t.test('idle: the next request on any node is served at once', async (t) => {
  for (const id of [1, 2, 3]) {
    const cluster = await idleCluster(id);
    const startMs = cluster.clock.monotonicMs();
    t.match(await cluster.propose(id, 'after'), { kind: 'applied' });
    const tookMs = cluster.clock.monotonicMs() - startMs;
    t.ok(tookMs <= 20, `node ${id}: ${tookMs} ms`);
    await cluster.finish(cluster.node(id).engine.barrier());
    t.match(cluster.led.engine.status().members, [
      { reachable: true },
      { reachable: true },
      { reachable: true },
    ]);
    await cluster.stopAll();
  }
});

t.test('idle: a request replaces a leader that hangs, within two seconds', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = await idleCluster(seed);
    const old = cluster.led;
    cluster.network.isolate(old.id, 'silent');
    const [asked] = cluster.followers;
    const startMs = cluster.clock.monotonicMs();
    t.match(await cluster.propose(asked?.id ?? 0, 'after'), { kind: 'applied' });
    const tookMs = cluster.clock.monotonicMs() - startMs;
    t.ok(tookMs <= 2_000, `seed ${seed}: ${tookMs} ms`);
    await cluster.stopAll();
  }
});

t.test('idle: without any request, a leader that hangs is replaced as well', async () => {
  const cluster = await idleCluster();
  const old = cluster.led;
  cluster.network.isolate(old.id, 'silent');
  await cluster.until('another leader', () => cluster.led.id !== old.id, 15_000);
  await cluster.stopAll();
});

t.test('idle: a node that cannot reach the leader does not depose it', async (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    const cluster = await idleCluster(seed);
    const { id, engine } = cluster.led;
    const { term } = engine.status();
    const [cut, other] = cluster.followers;
    cluster.network.filter = (from, to) => ![from, to].every((node) => node === id || node === cut?.id);
    await cluster.clock.advance(60_000);
    t.match(engine.status(), { role: 'leader', term }, `seed ${seed}`);
    t.equal(other?.engine.status().leader, id);
    await cluster.stopAll();
  }
});

t.test('idle: beside nodes of a version without it, heartbeats stay frequent', async (t) => {
  const cluster = new TestCluster(3);
  cluster.programs.set(3, {
    formats: { ...formats, newest: 3 },
    raiseAfterMs: 0,
    convert: (transport) => transport,
  });
  for (const id of cluster.ids) await cluster.start(id);
  await cluster.until('a leader', () => cluster.leader !== null);
  await cluster.clock.advance(10_000);
  const { term } = cluster.led.engine.status();
  const frames = countFrames(cluster, 'raft');
  await cluster.clock.advance(10_000);
  t.ok(frames.count > 500, `${frames.count} frames in ten seconds`);
  t.equal(cluster.led.engine.status().term, term);
  await cluster.stopAll();
});
