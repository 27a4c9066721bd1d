/** A disk that fills up: leadership, acknowledgements, refusals, and recovery. */
import t from 'tap';
import { defaultSettings } from '../../../src/base/config.ts';
import { MIB } from '../../../src/base/limits.ts';
import { levelOf, scaleLimits } from '../../../src/replication/storage/disk-space.ts';
import { TestCluster, type TestNode } from '../support/test-cluster.ts';

const TOTAL = 1e11;

/** The node notices at its next check. */
function setFreeSpace(cluster: TestCluster, id: number, freeBytes: number): void {
  cluster.machineOf(id).disk.reportedSpace = { freeBytes, totalBytes: TOTAL };
}

async function waitForCheck(cluster: TestCluster): Promise<void> {
  await cluster.clock.advance(1_000);
}

function alarmsOf({ engine }: TestNode): readonly string[] {
  return engine.status().alarms;
}

t.test('disk space: limits scale with the file system, and a level improves only above a margin', (t) => {
  const small = { freeBytes: 0, totalBytes: 64 * MIB };
  t.strictSame(scaleLimits(small, defaultSettings.disk), { lowBytes: 8 * MIB, reserveBytes: 2 * MIB });
  const scaled = scaleLimits({ freeBytes: 0, totalBytes: TOTAL }, defaultSettings.disk);
  t.strictSame(scaled, defaultSettings.disk);
  const at = (mib: number, before: 'ample' | 'low' | 'none'): string =>
    levelOf({ freeBytes: mib * MIB, totalBytes: TOTAL }, defaultSettings.disk, before);
  t.equal(at(200, 'ample'), 'ample');
  t.equal(at(130, 'ample'), 'ample');
  t.equal(at(127, 'ample'), 'low');
  t.equal(at(130, 'low'), 'low');
  t.equal(at(160, 'low'), 'ample');
  t.equal(at(31, 'low'), 'none');
  t.equal(at(35, 'none'), 'none');
  t.equal(at(40, 'none'), 'low');
  t.end();
});

t.test(
  'disk space: a leader that runs low transfers leadership to a node with enough, and writes continue',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const old = cluster.led;
    setFreeSpace(cluster, old.id, 100 * MIB);
    await cluster.until(
      'another node leads',
      () => cluster.leader !== null && cluster.led.id !== old.id,
      5_000,
    );
    await waitForCheck(cluster);
    t.match(alarmsOf(old), [
      /^disk: low on space \(95 MiB free, mark 128 MiB\)|^disk: low on space \(100 MiB/,
    ]);
    t.match(old.engine.status().storage?.freeSpace, { freeBytes: 100 * MIB, lowBytes: 128 * MIB });
    for (const id of cluster.ids) t.equal((await cluster.propose(id, `from ${id}`)).kind, 'applied');
    await cluster.converge();
    t.equal(old.machine.texts.length, 3, 'the old leader still applies entries');
    setFreeSpace(cluster, old.id, TOTAL);
    await waitForCheck(cluster);
    t.strictSame(alarmsOf(old), []);
    await cluster.stopAll();
  },
);

t.test(
  'disk space: a leader that runs low transfers leadership past a node that does not respond',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const old = cluster.led;
    const [hanging = 0, other = 0] = cluster.ids.filter((id) => id !== old.id);
    cluster.network.silence(hanging, old.id);
    cluster.network.silence(old.id, hanging);
    await cluster.clock.advance(1_000);
    setFreeSpace(cluster, old.id, 100 * MIB);
    await cluster.until(
      'another node leads',
      () => cluster.leader !== null && cluster.led.id !== old.id,
      5_000,
    );
    t.equal(cluster.led.id, other);
    await cluster.stopAll();
  },
);

t.test('disk space: writes are refused while a majority runs low and resume automatically', async (t) => {
  const cluster = await TestCluster.led(3);
  await cluster.propose(1, 'before');
  const [one, two] = cluster.ids;
  for (const id of [one, two]) setFreeSpace(cluster, id ?? 0, 60 * MIB);
  await waitForCheck(cluster);
  for (const id of cluster.ids) {
    t.strictSame(await cluster.propose(id, 'refused'), { kind: 'refused', code: 'LOW_SPACE' }, `node ${id}`);
  }
  for (const node of cluster.nodes)
    t.ok(alarmsOf(node).some((alarm) => /majority.*writes are refused/.test(alarm)));
  await cluster.finish(cluster.led.engine.barrier());
  setFreeSpace(cluster, one ?? 0, TOTAL);
  await waitForCheck(cluster);
  t.equal((await cluster.propose(1, 'after')).kind, 'applied');
  await cluster.converge();
  for (const { machine } of cluster.nodes) t.strictSame(machine.texts, ['before', 'after']);
  await cluster.stopAll();
});

t.test(
  'disk space: a follower with a full disk accepts no entries and catches up when space is free',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const [full] = cluster.followers;
    if (full === undefined) throw new Error('no follower');
    setFreeSpace(cluster, full.id, 1 * MIB);
    await waitForCheck(cluster);
    t.match(alarmsOf(full), [/^disk: low on space \(1 MiB free.*takes no entries/]);
    for (let i = 0; i < 20; i++) t.equal((await cluster.propose(cluster.led.id, `m${i}`)).kind, 'applied');
    t.equal(full.machine.texts.length, 0, 'the full node applied nothing');
    t.equal(full.engine.status().leader, cluster.led.id, 'the full node stays a follower');
    setFreeSpace(cluster, full.id, TOTAL);
    await cluster.until('the follower catches up', () => full.machine.texts.length === 20, 5_000);
    t.strictSame(alarmsOf(full), []);
    await cluster.stopAll();
  },
);

t.test('disk space: reads continue after an election among full disks', async (t) => {
  const cluster = await TestCluster.led(3);
  for (const id of cluster.ids) setFreeSpace(cluster, id, MIB);
  await waitForCheck(cluster);
  cluster.crash(cluster.led.id);
  await cluster.until('another node leads', () => cluster.leader !== null, 5_000);
  await t.resolves(cluster.finish(cluster.led.engine.barrier()));
  await cluster.stopAll();
});

t.test('disk space: a single node that runs low refuses writes and accepts them again later', async (t) => {
  const cluster = await TestCluster.led(1);
  setFreeSpace(cluster, 1, 50 * MIB);
  await waitForCheck(cluster);
  t.strictSame(await cluster.propose(1, 'x'), { kind: 'refused', code: 'LOW_SPACE' });
  setFreeSpace(cluster, 1, TOTAL);
  await waitForCheck(cluster);
  t.equal((await cluster.propose(1, 'y')).kind, 'applied');
  await cluster.stopAll();
});

t.test(
  'disk space: a snapshot that does not fit raises an alarm, and is repeated rarely until there is space',
  async (t) => {
    const cluster = await TestCluster.led(3, { compaction: { entries: 20, bytes: MIB, keepEntries: 2 } });
    const id = cluster.followers[0]?.id ?? 0;
    cluster.crash(id);
    for (let i = 0; i < 60; i++) await cluster.propose(cluster.led.id, `${i}`.padEnd(40_000));
    await cluster.clock.advance(20_000);
    const { disk, databases } = cluster.machineOf(id);
    const copies = new Set();
    disk.space = async () => {
      const copy = databases.get('/state-2');
      if (copy !== undefined) copies.add(copy);
      return { freeBytes: copy === undefined ? 200 * MIB : MIB, totalBytes: TOTAL };
    };
    const node = await cluster.start(id);
    await cluster.clock.advance(30_000);
    t.match(alarmsOf(node).join(), /too little room to catch up: .* 200 MiB/);
    t.equal(copies.size, 3, 'with pauses of 5 and 10 s');
    disk.space = async () => ({ freeBytes: TOTAL, totalBytes: TOTAL });
    await cluster.until('it catches up', () => node.machine.texts.length === 60, 5_000);
    t.strictSame(alarmsOf(node), []);
    await cluster.stopAll();
  },
);

t.test('disk space: few free inodes count like few bytes', async (t) => {
  const at = (free: number, before: 'ample' | 'low' | 'none', total = 1e6): string =>
    levelOf({ freeBytes: TOTAL, totalBytes: TOTAL, inodes: { free, total } }, defaultSettings.disk, before);
  t.same(
    [at(512, 'ample'), at(511, 'ample'), at(600, 'low'), at(640, 'low')],
    ['ample', 'low', 'low', 'ample'],
  );
  t.same([at(127, 'low'), at(150, 'none'), at(160, 'none')], ['none', 'none', 'low']);
  t.equal(at(100, 'ample', 1_000), 'ample');
});
