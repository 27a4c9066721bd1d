/** Callers that propose more than the network or the disks carry, and repeat whatever is not applied. */
import t from 'tap';
import { TestCluster, type TestNode } from './support/test-cluster.ts';

const bytes = 8_000;

async function settled(role: string) {
  const cluster = await TestCluster.led(3);
  await cluster.clock.advance(300);
  const { led, followers } = cluster;
  return { cluster, node: role === 'leader' ? led : (followers[0] ?? led) };
}

function burst({ engine, clock }: TestNode, count: number) {
  const progress = { left: count, failures: new Set<string>() };
  const insist = async (text: string): Promise<void> => {
    const outcome = await engine.propose(Buffer.from(text.padEnd(bytes)), 1, 'bot');
    if (outcome.kind === 'applied') {
      progress.left--;
      return;
    }
    progress.failures.add(outcome.kind === 'refused' ? outcome.code : outcome.kind);
    clock.after(100, () => void insist(text));
  };
  for (let i = 0; i < count; i++) void insist(`${i}`);
  return progress;
}

for (const role of ['leader', 'follower']) {
  t.test(
    `overload: a burst on a ${role} passes a slow network once, and others are served meanwhile`,
    async (t) => {
      const { cluster, node } = await settled(role);
      cluster.network.bytesPerMs = 250;
      const progress = burst(node, 400);
      for (const { engine } of [node, ...cluster.nodes])
        t.match(await cluster.finish(engine.propose(Buffer.from('hello')), 2_000), { kind: 'applied' });
      await cluster.clock.advance(role === 'leader' ? 14_000 : 28_000);
      t.strictSame(progress, { left: 0, failures: new Set(['BUSY']) });
      t.equal(node.machine.texts.length, 404);
      await cluster.stopAll();
    },
  );

  t.test(`overload: a burst on a distant ${role} is applied in order, without a refusal`, async (t) => {
    const { cluster, node } = await settled(role);
    cluster.network.latencyMs = () => 40;
    const progress = burst(node, 400);
    await cluster.clock.advance(2_000);
    t.strictSame(progress, { left: 0, failures: new Set() });
    t.strictSame(node.machine.texts.map(Number), [...Array(400).keys()]);
    await cluster.stopAll();
  });
}

t.test('overload: repetitions do not fill the log while all disks hang', async (t) => {
  const { cluster, node } = await settled('leader');
  const endMs = cluster.clock.monotonicMs() + 30_000;
  cluster.syncMs = () => endMs - cluster.clock.monotonicMs();
  const progress = burst(node, 200);
  await cluster.clock.advance(31_000);
  t.equal(progress.left, 0);
  t.ok(node.machine.texts.length <= 220, `${node.machine.texts.length} entries`);
  await cluster.stopAll();
});

t.test('overload: the window shrinks when a fast network becomes slow', async (t) => {
  const { cluster, node } = await settled('leader');
  const first = burst(node, 200);
  await cluster.until('the first burst', () => first.left === 0);
  cluster.network.bytesPerMs = 250;
  const second = burst(node, 500);
  await cluster.clock.advance(10_000);
  const outcome = node.engine.propose(Buffer.from('hello'));
  t.match(await cluster.finish(outcome, 1_500), { kind: 'applied' });
  await cluster.clock.advance(10_000);
  t.equal(second.left, 0);
  await cluster.stopAll();
});

t.test('overload: a backlog survives a failover, and is refused without a majority', async (t) => {
  const { cluster, node } = await settled('follower');
  const progress = burst(node, 100);
  cluster.crash(cluster.led.id);
  await cluster.clock.advance(1_000);
  t.strictSame(progress, { left: 0, failures: new Set() });
  t.equal(node.machine.texts.length, 100);
  for (const { id } of cluster.nodes) if (id !== node.id) cluster.crash(id);
  await cluster.clock.advance(2_000);
  const refused = burst(node, 200);
  await cluster.clock.advance(5_050);
  t.strictSame(refused, { left: 200, failures: new Set(['UNAVAILABLE']) });
  await cluster.stopAll();
});
