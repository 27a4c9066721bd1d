/** A node that lost its state but not its log rebuilds the state and keeps its log and votes. */
import t, { type Test } from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { fill } from '../support/proposals.ts';
import { TestCluster, type TestNode } from '../support/test-cluster.ts';

const small = { compaction: { entries: 100, bytes: 1e9, keepEntries: 20 } };

/** Damages one byte of the newest position in the state of a stopped node. */
async function damageState(cluster: TestCluster, id: number): Promise<void> {
  const database = [...cluster.machineOf(id).databases.values()].at(-1);
  if (database === undefined) throw new Error('no database');
  await database.open();
  const head = Buffer.from((await database.get('m')) ?? Buffer.alloc(0));
  head[12] = (head[12] ?? 0) ^ 1;
  await database.put('m', head);
  await database.close();
}

async function historyOf(node: TestNode): Promise<string[]> {
  const range = { from: 1, to: Number.MAX_SAFE_INTEGER, limit: 100_000 };
  const records = await node.store.readStream('history', range);
  return records.map(({ record }) => Buffer.from(record).toString());
}

function checkSameTexts(t: Test, cluster: TestCluster): void {
  const { texts } = cluster.led.machine;
  for (const { id, machine } of cluster.nodes) t.strictSame(machine.texts, texts, `node ${id}`);
}

t.test('state loss: a node with a complete log rebuilds its state from the log', async (t) => {
  const cluster = await TestCluster.led(3);
  await fill(cluster, cluster.led.id, 'a', 50);
  await cluster.converge();
  const victim = cluster.followers[0]?.id ?? 0;
  await cluster.stop(victim);
  await damageState(cluster, victim);
  const node = await cluster.start(victim);
  t.match(node.engine.status().alarms, [/^state: built anew from the log, for this reason: .* is damaged/]);
  await cluster.until('the node has applied all entries', () => node.machine.texts.length === 50);
  await cluster.converge();
  checkSameTexts(t, cluster);
  t.strictSame(await historyOf(node), node.machine.texts);
  await cluster.stopAll();
});

t.test('state loss: a node with a compacted log fetches a snapshot and stays the same member', async (t) => {
  const cluster = await TestCluster.led(3, small);
  await fill(cluster, cluster.led.id, 'a', 500);
  await cluster.converge();
  await cluster.clock.advance(500);
  const victim = cluster.followers[0]?.id ?? 0;
  await cluster.stop(victim);
  await damageState(cluster, victim);
  const node = await cluster.start(victim);
  t.equal(node.machine.texts.length, 0, 'the damaged state is not loaded');
  t.equal(node.engine.status().role, 'observer');
  t.match(node.engine.status().alarms, [/^state: being rebuilt from another node/]);
  await cluster.until('the node is a follower again', () => node.engine.status().role === 'follower');
  t.match(node.engine.status().alarms, [/^state: rebuilt from node \d, for this reason: /]);
  const { start } = node.log.recovered;
  t.ok((start?.index ?? 0) > 1, 'the log was compacted');
  t.ok(node.engine.status().appliedIndex > (start?.index ?? 0));
  t.equal(cluster.node(victim).incarnation, node.incarnation, 'the node is still the same member');
  await fill(cluster, victim, 'b', 20);
  await cluster.converge();
  checkSameTexts(t, cluster);
  t.strictSame(await historyOf(node), node.machine.texts);
  await cluster.stop(victim);
  const again = await cluster.start(victim);
  t.strictSame(again.engine.status().alarms, [], 'the state is intact after a restart');
  await cluster.converge();
  checkSameTexts(t, cluster);
  await cluster.stopAll();
});

for (const reason of ['damaged', 'lagging'] as const) {
  t.test(
    `state loss: a ${reason} node whose disk alters its new copy fails, and a restart repairs it`,
    async (t) => {
      const cluster = await TestCluster.led(3, small);
      await fill(cluster, cluster.led.id, 'a', 500);
      await cluster.converge();
      await cluster.clock.advance(500);
      const victim = cluster.followers[0]?.id ?? 0;
      await cluster.stop(victim);
      if (reason === 'damaged') await damageState(cluster, victim);
      else await fill(cluster, cluster.led.id, 'b', 500);
      await cluster.clock.advance(500);
      const { machine, fatal } = await cluster.start(victim);
      const load = machine.load.bind(machine);
      machine.load = async (rows) => {
        const copy = [...cluster.machineOf(victim).databases.values()].at(-1);
        await copy?.put('r!t/00000001', Buffer.from('altered by the disk'));
        await load(rows);
      };
      await cluster.until('the node fails', () => fatal.length > 0);
      t.match(fatal, [{ code: 'DISK_FAILED', message: /^The new copy of the state .* is damaged/ }]);
      cluster.crash(victim);
      await cluster.start(victim);
      await cluster.converge();
      checkSameTexts(t, cluster);
      await cluster.stopAll();
    },
  );
}

t.test('state loss: a state that ends before the first log entry is replaced', async (t) => {
  const cluster = await TestCluster.led(3, small);
  await fill(cluster, cluster.led.id, 'a', 50);
  await cluster.converge();
  const victim = cluster.followers[0]?.id ?? 0;
  await cluster.stop(victim);
  const database = [...cluster.machineOf(victim).databases.values()].at(-1);
  if (database === undefined) throw new Error('no database');
  await database.open();
  const stale = await database.iterator().all();
  await database.close();
  await cluster.start(victim);
  await fill(cluster, cluster.led.id, 'b', 500);
  await cluster.converge();
  await cluster.clock.advance(500);
  await cluster.stop(victim);
  await database.open();
  await database.clear();
  for (const [key, value] of stale) await database.put(key, value);
  await database.close();
  const node = await cluster.start(victim);
  t.match(node.engine.status().alarms, [/reason: it is older than the log goes back/]);
  await cluster.until('the node is a follower again', () => node.engine.status().role === 'follower');
  await cluster.converge();
  checkSameTexts(t, cluster);
  await cluster.stopAll();
});

t.test('state loss: a node neither votes nor acknowledges entries until it has a snapshot', async (t) => {
  const cluster = await TestCluster.led(3, small);
  await fill(cluster, cluster.led.id, 'a', 300);
  await cluster.converge();
  await cluster.clock.advance(500);
  const [victim, third] = cluster.followers.map(({ id }) => id);
  if (victim === undefined || third === undefined) throw new Error('too few followers');
  const leader = cluster.led.id;
  await cluster.stop(victim);
  await damageState(cluster, victim);
  await cluster.stop(third);
  // All streams fail, so no snapshot can be fetched.
  cluster.network.blocksStreams = true;
  const node = await cluster.start(victim);
  const outcome = cluster.node(leader).engine.propose(Buffer.from('alone'));
  await cluster.clock.advance(limits.operationMs + 1_000);
  t.match(
    await cluster.finish(outcome),
    { kind: /unknown|refused/ },
    'the node must not acknowledge the entry, which would complete a majority',
  );
  t.equal(node.engine.status().role, 'observer');
  t.match(node.engine.status().alarms, [/no copies today/]);
  await cluster.stopAll();
});

t.test(
  'state loss: one intact state is enough to restore all nodes, although no majority runs',
  async (t) => {
    const cluster = await TestCluster.led(3, small);
    await fill(cluster, cluster.led.id, 'a', 300);
    await cluster.converge();
    await cluster.clock.advance(500);
    const texts = [...cluster.led.machine.texts];
    const leader = cluster.led.id;
    const others = cluster.followers.map(({ id }) => id);
    for (const id of [...others, leader]) await cluster.stop(id);
    for (const id of others) await damageState(cluster, id);
    for (const id of cluster.ids) await cluster.start(id);
    await cluster.until('a leader', () => cluster.leader !== null);
    await cluster.finish(cluster.led.engine.barrier());
    await cluster.converge();
    for (const { machine } of cluster.nodes) t.strictSame(machine.texts, texts);
    await cluster.stopAll();
  },
);

t.test(
  'state loss: the next start completes a replacement that a crash interrupted before the log restarted',
  async (t) => {
    const cluster = await TestCluster.led(3, small);
    await fill(cluster, cluster.led.id, 'a', 300);
    await cluster.converge();
    await cluster.clock.advance(500);
    const victim = cluster.followers[0]?.id ?? 0;
    await cluster.stop(victim);
    // The snapshot is newer than the victim's log, which must restart after it.
    await fill(cluster, cluster.led.id, 'b', 300);
    await cluster.clock.advance(500);
    await damageState(cluster, victim);
    const node = await cluster.start(victim);
    const { disk } = cluster.machineOf(victim);
    const watch = disk.before;
    let crashed = false;
    disk.before = async (operation) => {
      await watch?.(operation);
      if (operation.kind !== 'open' || !operation.path.startsWith('wal/') || crashed) return;
      crashed = true;
      cluster.crash(victim);
      await new Promise(() => undefined);
    };
    await cluster.until('the crash', () => crashed);
    t.equal(node.engine.status().role, 'observer', 'the node was still an observer when it crashed');
    await cluster.clock.advance(50);
    const again = await cluster.start(victim);
    await cluster.until('the node is up to date', () => again.machine.texts.length === 600);
    checkSameTexts(t, cluster);
    await cluster.stopAll();
  },
);

t.test('state loss: the only member refuses to start and keeps its damaged state', async (t) => {
  const cluster = await TestCluster.led(1, small);
  await fill(cluster, 1, 'a', 300);
  await cluster.clock.advance(500);
  await cluster.stop(1);
  const pointer = cluster.machineOf(1).disk.contentOf('CURRENT-STATE');
  await damageState(cluster, 1);
  const error = { code: 'DATA_DAMAGED', message: /only member: restore .* from a backup/ };
  await t.rejects(cluster.start(1), error);
  t.strictSame(cluster.machineOf(1).disk.contentOf('CURRENT-STATE'), pointer, 'the state is not replaced');
  await t.rejects(cluster.start(1), error);
});

t.test(
  'log loss: a damaged log that the state covers is restarted with the same term and raises an alarm',
  async (t) => {
    const cluster = await TestCluster.led(3, small);
    await fill(cluster, cluster.led.id, 'a', 300);
    await cluster.converge();
    await cluster.clock.advance(500);
    const victim = cluster.followers[0]?.id ?? 0;
    const { term } = cluster.node(victim).engine.status();
    await cluster.stop(victim);
    const { disk } = cluster.machineOf(victim);
    const path = disk.files().find((file) => /^wal\/.*log$/.test(file)) ?? '';
    const content = disk.contentOf(path);
    content[200] = (content[200] ?? 0) ^ 8;
    disk.plant(path, content);
    const node = await cluster.start(victim);
    t.equal(node.log.recovered.hardState.term, term);
    t.match(node.engine.status().alarms, [
      /^log: begun anew, since the state had all of it: wal\/.*, offset \d+/,
    ]);
    await fill(cluster, victim, 'b', 20);
    await cluster.converge();
    checkSameTexts(t, cluster);
    t.equal(node.engine.status().role, 'follower');
    await cluster.stopAll();
  },
);
