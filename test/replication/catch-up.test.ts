/** A follower that is far behind while the others keep writing. */
import t, { type Test } from 'tap';
import { KIB, MIB } from '../../src/base/limits.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { makeMessage } from '../../src/raft/index.ts';
import { StallWatch } from '../../src/replication/stall-watch.ts';
import { TestCluster } from './support/test-cluster.ts';

const compaction = { entries: 20, bytes: 2 * KIB, keepEntries: 2 };

async function write(cluster: TestCluster, count: number, bytes = 0): Promise<void> {
  for (let i = 0; i < count; i++) await cluster.propose(cluster.led.id, `${i}`.padEnd(bytes));
}

/** The log is compacted about ten times during a snapshot, which goes on with `resume`. */
async function duringSnapshot(t: Test) {
  const cluster = await TestCluster.led(3, { compaction });
  t.teardown(() => cluster.stopAll());
  await cluster.converge();
  const { led } = cluster;
  const id = (led.id % 3) + 1;
  const { disk } = cluster.machineOf(led.id);
  cluster.crash(id);
  await write(cluster, 50);
  t.same(await disk.list('spool'), [], 'nothing is kept for a node that is down');
  const waiting: (() => void)[] = [];
  let chunks = 0;
  // The first chunk fixes the position of the copy.
  cluster.network.beforeChunk = async () => {
    if (++chunks === 2) await new Promise<void>((resolve) => waiting.push(resolve));
  };
  const node = await cluster.start(id);
  await cluster.until('the snapshot has begun', () => waiting.length > 0);
  await write(cluster, 200);
  t.ok((await disk.list('spool')).length > 5);
  const resume = () => waiting.pop()?.();
  const expectSnapshots = async (count: number): Promise<void> => {
    resume();
    await write(cluster, 50);
    await cluster.converge();
    t.same(node.machine.texts, led.machine.texts);
    t.equal(node.resets.length, count, 'snapshots');
    await cluster.clock.advance(500);
    t.same(await disk.list('spool'), []);
  };
  return { cluster, led, id, disk, resume, expectSnapshots };
}

t.test('catching up: one snapshot is enough, however long it takes', async (t) => {
  const { cluster, expectSnapshots } = await duringSnapshot(t);
  await cluster.clock.advance(70_000);
  await expectSnapshots(1);
});

t.test('catching up: one snapshot is enough although the link breaks meanwhile', async (t) => {
  const { cluster, led, id, expectSnapshots } = await duringSnapshot(t);
  cluster.network.disconnect(led.id, id);
  await write(cluster, 50);
  cluster.network.reconnect(led.id, id);
  await cluster.clock.advance(70_000);
  await expectSnapshots(1);
});

t.test('catching up: one snapshot is enough although its acknowledgement is lost', async (t) => {
  const { cluster, led, id, resume, expectSnapshots } = await duringSnapshot(t);
  cluster.network.disconnect(led.id, id);
  resume();
  await cluster.until('the snapshot is installed', () => cluster.node(id).resets.length > 0);
  await write(cluster, 50);
  cluster.network.reconnect(led.id, id);
  await expectSnapshots(1);
});

type Stage = Awaited<ReturnType<typeof duringSnapshot>>;
const losses: Record<string, (stage: Stage) => Promise<unknown>> = {
  'has a flipped bit': async ({ disk }) => {
    const content = (await disk.read('spool/3')) ?? new Uint8Array(0);
    await disk.replace('spool/3', content.with(-1, (content.at(-1) ?? 0) ^ 1));
  },
  'is deleted': ({ disk }) => disk.remove('spool'),
  'is full': ({ cluster }) => write(cluster, 70, 2 * KIB),
  'cannot be written': ({ cluster, disk }) => {
    disk.before = ({ kind, path }) => {
      if (kind === 'write' && path.startsWith('spool/')) throw new Error('planted');
    };
    return write(cluster, 50);
  },
  'would fill the disk': ({ cluster, disk }) => {
    disk.reportedSpace = { freeBytes: 200 * MIB, totalBytes: 1e12 };
    return cluster.clock.advance(2_000);
  },
  'is on a former leader': async ({ cluster, led }) => {
    await cluster.finish(led.engine.handOver());
    await cluster.clock.advance(500);
  },
};
for (const [what, lose] of Object.entries(losses)) {
  t.test(`catching up: takes another snapshot if the spool ${what}`, async (t) => {
    const stage = await duringSnapshot(t);
    await lose(stage);
    await stage.expectSnapshots(2);
  });
}

t.test('catching up: the spool is removed a minute after its reader has died', async (t) => {
  const { cluster, id, disk, resume } = await duringSnapshot(t);
  cluster.crash(id);
  resume();
  await cluster.clock.advance(55_000);
  t.notSame(await disk.list('spool'), []);
  await cluster.clock.advance(10_000);
  t.same(await disk.list('spool'), []);
});

t.test('catching up: a start removes the spool of a crashed leader', async (t) => {
  const { cluster, led } = await duringSnapshot(t);
  cluster.crash(led.id, { kind: 'first-bytes', bytes: MIB });
  const { disk } = cluster.machineOf(led.id);
  t.notSame(await disk.list('spool'), []);
  await cluster.start(led.id);
  t.same(await disk.list('spool'), []);
});

t.test('catching up: a follower that cannot apply takes a limited amount, and the rest later', async (t) => {
  const cluster = await TestCluster.led(3, { compaction: { ...compaction, bytes: 4 * MIB } });
  t.teardown(() => cluster.stopAll());
  await cluster.converge();
  // Storing the texts would take most of the time.
  for (const { machine } of cluster.nodes)
    machine.apply = () => ({ result: { text: '', position: 0 }, events: [] });
  const { store, engine, resets } = cluster.node((cluster.led.id % 3) + 1);
  const waiting: (() => void)[] = [];
  const full = t.intercept(store, 'pendingBytes', { value: Number.POSITIVE_INFINITY });
  const hanging = t.capture(store, 'flush', () => new Promise<void>((resolve) => waiting.push(resolve)));
  await write(cluster, 240, MIB / 4);
  await cluster.clock.advance(500);
  const { lastIndex = Number.NaN, appliedIndex } = engine.status();
  t.ok(lastIndex - appliedIndex < 170, `${lastIndex - appliedIndex} entries wait`);
  full.restore();
  hanging.restore();
  for (const resolve of waiting) resolve();
  await cluster.converge();
  t.same(resets, [], 'without a snapshot');
});

t.test('catching up: a follower serves no clients while it is far behind', async (t) => {
  const replica = { leader: 1, appliedIndex: 0 };
  let stalls = 0;
  const watch = new StallWatch({
    self: 2,
    logger: silentLogger,
    replica: () => replica,
    onStall: () => stalls++,
  });
  watch.received(makeMessage('MsgApp', 2, 1, 1, { commit: 100_000 }));
  for (let nowMs = 0; nowMs < 5_000; nowMs += 50) {
    watch.tick(nowMs);
    replica.appliedIndex += 100;
  }
  t.match([stalls, watch.isStalled, watch.alarms()], [1, true, [/^stalled: this node is far behind/]]);
  replica.appliedIndex = 90_000;
  t.notOk(watch.isStalled);
});
