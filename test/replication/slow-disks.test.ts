import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { TestCluster } from './support/test-cluster.ts';

async function settled(nodes = 3, seed = 1) {
  const cluster = await TestCluster.led(nodes, {}, seed);
  await cluster.clock.advance(300);
  const { led, followers } = cluster;
  return { cluster, led, follower: followers[0] ?? led, term: led.engine.status().term };
}

/** Proposes repeatedly on the current leader. */
async function write(cluster: TestCluster, forMs: number, everyMs = 20): Promise<void> {
  for (let atMs = 0; atMs < forMs; atMs += everyMs) {
    void cluster.leader?.engine.propose(Buffer.from('x'));
    await cluster.clock.advance(everyMs);
  }
}

t.test(
  'slow disks: a leader whose disk hangs hands over within 400 ms, and answers afterwards',
  async (t) => {
    for (const nodes of [3, 5]) {
      const { cluster, led, term } = await settled(nodes);
      cluster.syncMs = (node) => (node === led.id ? 2_000 : 1);
      const outcome = led.engine.propose(Buffer.from('one'));
      await cluster.clock.advance(400);
      t.not(cluster.led.id, led.id);
      cluster.syncMs = null;
      t.match(await cluster.finish(outcome), { kind: 'applied' });
      t.equal(cluster.led.engine.status().term, term + 1);
      await cluster.stopAll();
    }
  },
);

t.test(
  'slow disks: a leader hands over after a series of slow writes, but not for single ones',
  async (t) => {
    const { cluster, led } = await settled();
    let writes = 0;
    cluster.syncMs = (node) => (node === led.id && writes++ % 8 === 0 ? 200 : 1);
    await write(cluster, 4_000);
    t.equal(cluster.led.id, led.id);
    cluster.syncMs = (node) => (node === led.id ? 120 : 1);
    await write(cluster, 2_000);
    t.not(cluster.led.id, led.id);
    await cluster.stopAll();
  },
);

/** Holds back the writes of a node's state until the returned function is called. */
function hangState(cluster: TestCluster, id: number): () => void {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  for (const database of cluster.machineOf(id).databases.values()) {
    const begin = database.batch.bind(database);
    database.batch = (() => {
      const batch = begin();
      const write = batch.write.bind(batch);
      return Object.assign(batch, { write: () => released.then(() => write()) });
    }) as typeof database.batch;
  }
  return release;
}

t.test('slow disks: a leader whose state hangs hands over, and leadership does not circle', async (t) => {
  for (const doAllHang of [false, true]) {
    const { cluster, led, term } = await settled();
    const releases = (doAllHang ? cluster.nodes : [led]).map(({ id }) => hangState(cluster, id));
    await write(cluster, 9_000, 500);
    t.match(led.engine.status(), { role: 'leader', alarms: { length: 0 } });
    await write(cluster, 6_000, 500);
    t.match(led.engine.status().alarms, [/^disk: a write of the state/]);
    t.ok(doAllHang ? cluster.led.engine.status().term <= term + 3 : cluster.led !== led);
    for (const release of releases) release();
    await write(cluster, 500);
    t.strictSame(led.engine.status().alarms, []);
    await cluster.stopAll();
  }
});

t.test('slow disks: nothing moves when all disks are slow or hang', async (t) => {
  const { cluster, led, term } = await settled();
  const random = seededRandom(1);
  let stalls = 0;
  for (const { engine } of cluster.nodes) engine.onStall(() => stalls++);
  cluster.syncMs = () => 500 + random.below(250);
  await write(cluster, 8_000);
  await cluster.clock.advance(1_500);
  cluster.syncMs = () => 10_000;
  await write(cluster, 4_000);
  t.match(led.engine.status(), { role: 'leader', term, alarms: [/^disk: a write to the log has not ended/] });
  t.equal(stalls, 0);
  await cluster.stopAll();
});

t.test('slow disks: an election ends although a vote takes longer than its timeout', async (t) => {
  for (const areAllSlow of [true, false]) {
    for (let seed = 1; seed <= 4; seed++) {
      const { cluster, led, follower, term } = await settled(3, seed);
      cluster.syncMs = (node) => (areAllSlow || node === follower.id ? 1_000 : 1);
      cluster.crash(led.id);
      await cluster.clock.advance(4_000);
      t.ok((cluster.leader?.engine.status().term ?? Number.NaN) <= term + 3, `seed ${seed}`);
      await cluster.stopAll();
    }
  }
});

t.test('slow disks: a follower whose disk hangs does not hold up an election', async (t) => {
  for (let at = 0; at < 4; at++) {
    const { cluster, led, term } = await settled(5);
    const hanging = cluster.followers[at]?.id;
    cluster.syncMs = (node) => (node === hanging ? 10_000 : 1);
    await write(cluster, 200);
    await cluster.clock.advance(50);
    cluster.crash(led.id);
    await cluster.clock.advance(50);
    t.equal(cluster.leader?.engine.status().term, term + 1);
    await cluster.stopAll();
  }
});

t.test('slow disks: a follower that cannot apply refuses requests until it can', async (t) => {
  const { cluster, led, follower, term } = await settled();
  const { engine } = follower;
  let stalls = 0;
  engine.onStall(() => stalls++);
  cluster.syncMs = (node) => (node === follower.id ? 20_000 : 1);
  await cluster.propose(led.id, 'one');
  await cluster.clock.advance(2_500);
  t.equal(stalls, 0);
  await cluster.clock.advance(1_000);
  t.match(engine.status(), { isStalled: true, alarms: [/^disk: /, /^stalled: /] });
  t.same(await cluster.propose(follower.id, 'refused'), { kind: 'refused', code: 'UNAVAILABLE' });
  await t.rejects(cluster.finish(engine.barrier(60_000), 50), { code: 'UNAVAILABLE' });

  cluster.syncMs = null;
  await cluster.clock.advance(17_000);
  await cluster.propose(follower.id, 'two');
  t.same(follower.events, ['applied one', 'applied two']);
  t.same([stalls, engine.status().alarms, engine.status().term], [1, [], term]);
  await cluster.stopAll();
});
