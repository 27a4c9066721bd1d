import t from 'tap';
import { command, numbered, proposeAll } from './support/proposals.ts';
import { TestCluster } from './support/test-cluster.ts';

t.test(
  'restart: after all nodes are killed at once, every acknowledged proposal is still there',
  async (t) => {
    for (let seed = 1; seed <= 5; seed++) {
      const cluster = await TestCluster.led(3, {}, seed);
      const acknowledged: string[] = [];
      for (const node of cluster.nodes) {
        for (const text of numbered(`${node.id}-`, 40)) {
          node.engine.propose(command(text)).then((outcome) => {
            if (outcome.kind === 'applied') acknowledged.push(text);
          });
        }
      }
      await cluster.clock.advance(seed * 2);
      for (const id of cluster.ids) cluster.crash(id);
      for (const id of cluster.ids) await cluster.start(id);
      await cluster.until('a leader', () => cluster.leader !== null);
      await cluster.finish(cluster.led.engine.barrier());
      const { texts } = cluster.led.machine;
      t.ok(
        acknowledged.every((text) => texts.includes(text)),
        `${acknowledged.length} acknowledged, ${texts.length} present`,
      );
      t.equal(new Set(texts).size, texts.length, 'no proposal is applied twice');
      t.equal(cluster.led.engine.status().startCommitIndex !== null, true);
      await cluster.stopAll();
    }
  },
);

t.test('scenario 15: replay after a restart does not apply twice', async (t) => {
  for (const how of ['stopped', 'crashed']) {
    const cluster = await TestCluster.led(1);
    await cluster.finish(proposeAll(cluster.led, numbered('x', 10)));
    if (how === 'stopped') await cluster.stop(1);
    else cluster.crash(1);
    const node = await cluster.start(1);
    t.equal(node.log.recovered.sealed, how === 'stopped');
    if (how === 'stopped') {
      t.strictSame(
        node.machine.texts,
        numbered('x', 10),
        'loaded from the store before any entry is applied again',
      );
    }
    await cluster.until('a leader', () => cluster.leader !== null);
    await cluster.propose(1, 'y');
    t.strictSame(node.machine.texts, [...numbered('x', 10), 'y'], how);
    await cluster.stopAll();
  }
});

t.test('time: a node that restarts in an idle cluster has its time again with the next entry', async (t) => {
  const cluster = await TestCluster.led(3);
  const [follower = cluster.led] = cluster.followers;
  await cluster.propose(cluster.led.id, 'one');
  await cluster.clock.advance(10_000);
  await cluster.stop(follower.id);
  const { engine } = await cluster.start(follower.id);
  const lagMs = (): number => cluster.led.engine.clusterMs() - engine.clusterMs();
  t.ok(lagMs() > 9_000, `${lagMs()} ms behind`);
  await cluster.propose(follower.id, 'two');
  await cluster.clock.advance(5_000);
  t.ok(Math.abs(lagMs()) < 100, `${lagMs()} ms behind`);
  const expectedMs = cluster.led.engine.clusterMs();
  await cluster.propose(cluster.led.id, 'three');
  t.equal(cluster.led.machine.times.at(-1)?.clusterMs, expectedMs);
  await cluster.stopAll();
});

t.test(
  'time: timestamps follow jumps of the wall clock, and cluster time never runs backwards',
  async (t) => {
    const cluster = await TestCluster.led(3);
    for (let round = 0; round < 4; round++) {
      await cluster.propose(cluster.led.id, `a${round}`);
      cluster.led.clock.wallSkewMs = round % 2 === 0 ? -3_600_000 : 7_200_000;
      await cluster.propose(cluster.led.id, `b${round}`);
      await cluster.clock.advance(1_000);
      await cluster.finish(cluster.led.engine.handOver());
    }
    await cluster.converge();
    const { times } = cluster.led.machine;
    const wall = times.map(({ wallMs }) => wallMs);
    const elapsed = times.map(({ clusterMs }) => clusterMs);
    const jumps = wall.map((ms, at) => ms - (wall[at - 1] ?? ms)).filter((ms) => Math.abs(ms) > 1_800_000);
    t.ok(jumps.some((ms) => ms > 0) && jumps.some((ms) => ms < 0), jumps.join(' '));
    t.strictSame(
      elapsed,
      [...elapsed].sort((a, b) => a - b),
    );
    const spent = (elapsed.at(-1) ?? 0) - (elapsed[0] ?? 0);
    t.ok(spent >= 3_000 && spent < 4_000, `${spent} ms of cluster time in three seconds`);
    await cluster.stopAll();
  },
);
