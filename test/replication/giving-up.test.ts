/** Nobody answers a removed node, or the last one that stops. Their callers must not wait for the deadlines. */
import t from 'tap';
import { TestCluster, type TestNode } from './support/test-cluster.ts';

/** A few ticks, and far less than the deadline of an operation. */
const soonMs = 100;

function followersOf(cluster: TestCluster) {
  return cluster.followers as [TestNode, TestNode, ...TestNode[]];
}

t.test('removed node: waiting requests end when it learns of its removal', async (t) => {
  const cluster = await TestCluster.led(5);
  const [victim, other] = followersOf(cluster);
  cluster.network.filter = (from) => from !== victim.id;
  const proposal = victim.engine.propose(Buffer.from('sent'));
  const barrier = victim.engine.barrier(60_000).catch(({ code }) => code);
  const change = victim.engine.changeMembers({ kind: 'remove', node: other.id });
  const ownRemoval = victim.engine.changeMembers({ kind: 'remove', node: victim.id });

  await cluster.finish(cluster.led.engine.changeMembers({ kind: 'remove', node: victim.id }));
  await cluster.until('the node learns that it was removed', () => victim.removed.length > 0);

  t.strictSame(await cluster.finish(Promise.all([proposal, barrier, change, ownRemoval]), soonMs), [
    { kind: 'unknown' },
    'UNAVAILABLE',
    { kind: 'unknown' },
    { kind: 'done' },
  ]);
  await cluster.stopAll();
});

for (const role of ['follower', 'leader']) {
  t.test(`removed node: a former ${role} refuses new requests`, async (t) => {
    const cluster = await TestCluster.led(3);
    const { id, engine, removed } = role === 'leader' ? cluster.led : followersOf(cluster)[0];
    await cluster.finish(engine.changeMembers({ kind: 'remove', node: id }));
    await cluster.until('the node learns that it was removed', () => removed.length > 0);

    const proposal = engine.propose(Buffer.from('late'));
    t.strictSame(await cluster.finish(proposal, soonMs), { kind: 'refused', code: 'UNAVAILABLE' });
    await t.rejects(cluster.finish(engine.barrier(), soonMs), { code: 'UNAVAILABLE' });
    const transfer = engine.transferLeader(null);
    t.match(await cluster.finish(transfer, soonMs), { kind: 'refused', code: 'UNAVAILABLE' });
    await cluster.stopAll();
  });
}

for (const role of ['follower', 'leader']) {
  t.test(`lone stop: the requests of the last ${role} end early`, async (t) => {
    const cluster = await TestCluster.led(3);
    const last = role === 'leader' ? cluster.led : followersOf(cluster)[0];
    for (const { id } of cluster.nodes) if (id !== last.id) cluster.crash(id);
    const proposal = last.engine.propose(Buffer.from('last'));
    const barrier = last.engine.barrier().catch(({ code }) => code);
    last.handle.prepareStop();

    t.strictSame(await cluster.finish(Promise.all([proposal, barrier]), 2_500), [
      role === 'leader' ? { kind: 'unknown' } : { kind: 'refused', code: 'UNAVAILABLE' },
      'UNAVAILABLE',
    ]);
    await cluster.stopAll();
  });
}

t.test('lone stop: a node that does not stop waits for a majority to return', async (t) => {
  const cluster = await TestCluster.led(3);
  const [last, other] = followersOf(cluster);
  for (const { id } of [cluster.led, other]) cluster.crash(id);
  const proposal = last.engine.propose(Buffer.from('patient'));
  await cluster.clock.advance(2_500);
  await cluster.start(other.id);
  t.match(await cluster.finish(proposal), { kind: 'applied' });
  await cluster.stopAll();
});

t.test('lone stop: a stopping node waits for a slow election among a connected majority', async (t) => {
  const cluster = await TestCluster.led(3);
  const [stopping] = followersOf(cluster);
  cluster.network.filter = () => false;
  cluster.crash(cluster.led.id);
  stopping.handle.prepareStop();
  const proposal = stopping.engine.propose(Buffer.from('patient'));
  await cluster.clock.advance(2_500);
  cluster.network.filter = () => true;
  t.match(await cluster.finish(proposal), { kind: 'applied' });
  await cluster.stopAll();
});

t.test('lone stop: a stopping node that reaches only its leader is served', async (t) => {
  const cluster = await TestCluster.led(5);
  const [stopping, ...others] = followersOf(cluster);
  for (const { id } of others) cluster.network.cut(stopping.id, id);
  stopping.handle.prepareStop();
  await cluster.clock.advance(2_500);
  t.match(await cluster.propose(stopping.id, 'served'), { kind: 'applied' });
  await cluster.stopAll();
});
