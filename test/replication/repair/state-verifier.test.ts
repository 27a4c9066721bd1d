/** A running node whose state differs from the majority's or is damaged on disk. */
import t, { type Test } from 'tap';
import { silentLogger } from '../../../src/base/logger.ts';
import { foundedBy, memberOf } from '../../../src/replication/formats/members.ts';
import { Links } from '../../../src/replication/peers/links.ts';
import { StateComparison } from '../../../src/replication/repair/state-comparison.ts';
import { StateVerifier } from '../../../src/replication/repair/state-verifier.ts';
import { StateDamage } from '../../../src/store/damage.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';
import { fill } from '../support/proposals.ts';
import { TestCluster, type TestNode } from '../support/test-cluster.ts';

const small = { compaction: { entries: 100, bytes: 1e9, keepEntries: 20 } };

/** Advances cluster time past a position at which states are compared, and proposes an entry there. */
async function passComparison(cluster: TestCluster, text: string): Promise<void> {
  await cluster.clock.advance(10_000);
  await cluster.until('a leader', () => cluster.leader !== null);
  await cluster.propose(cluster.led.id, text);
  await cluster.clock.advance(500);
}

async function storedRows(node: TestNode): Promise<readonly string[]> {
  const rows: string[] = [];
  for await (const page of node.store.rows())
    for (const [, value] of page) rows.push(JSON.parse(Buffer.from(value).toString()).text);
  return rows;
}

function checkSameTexts(t: Test, cluster: TestCluster): void {
  for (const { id, machine } of cluster.nodes)
    t.strictSame(machine.texts, cluster.led.machine.texts, `node ${id}`);
}

async function testDivergence(t: Test, which: 'leader' | 'follower', options: object): Promise<void> {
  const cluster = await TestCluster.led(3, options);
  await fill(cluster, cluster.led.id, 'a', 300);
  await cluster.converge();
  const deviating = which === 'leader' ? cluster.led : cluster.followers[0];
  if (deviating === undefined) throw new Error('no follower');
  deviating.machine.twistOn = 'wrong';
  await cluster.propose(deviating.id, 'wrong');
  await cluster.converge();
  deviating.machine.twistOn = null;
  const resets = deviating.resets.length;
  cluster.network.blocksStreams = true;
  await cluster.clock.advance(10_000);
  await cluster.propose(cluster.led.id, 'passes the position');
  await cluster.until(
    'the node with the wrong state is fenced',
    () => deviating.engine.status().role === 'observer',
  );
  t.match(deviating.engine.status().alarms, [
    /^state: being rebuilt .* not the state of the majority at entry \d+/,
  ]);
  t.equal(deviating.engine.status().leader, null, 'the fenced node reports no leader');
  await cluster.until('another node leads', () => cluster.leader !== null);
  const outcome = await cluster.propose(cluster.led.id, 'meanwhile');
  t.equal(outcome.kind, 'applied', 'the other nodes accept writes');
  t.notOk(deviating.machine.texts.includes('meanwhile'), 'the fenced node does not apply it');
  cluster.network.blocksStreams = false;
  await cluster.until('the node is a follower again', () => deviating.engine.status().role === 'follower');
  t.ok(deviating.resets.length > resets, 'subscribers learn that the state was replaced');
  t.match(deviating.engine.status(), { storage: { rebuilds: 1 }, alarms: [/^state: rebuilt from node \d/] });
  await cluster.clock.advance(500);
  for (const { id, engine } of cluster.nodes.filter((node) => node !== deviating))
    t.strictSame(engine.status().alarms, [], `node ${id} has no alarm, although nothing was written since`);
  await passComparison(cluster, 'later');
  await cluster.converge();
  t.ok((await storedRows(deviating)).includes('wrong'), 'the stored rows are those of the majority');
  checkSameTexts(t, cluster);
  const { appliedIndex } = cluster.led.engine.status();
  for (const { engine } of cluster.nodes) {
    t.ok((engine.status().storage?.checkedIndex ?? 0) >= appliedIndex - 1, 'the state was compared again');
    t.equal(
      engine.status().alarms.filter((alarm) => /majority/.test(alarm) && !/rebuilt/.test(alarm)).length,
      0,
    );
  }
  await cluster.stopAll();
}

t.test(
  'divergence: a follower whose state differs stops serving and gets the state of the majority',
  async (t) => {
    await testDivergence(t, 'follower', {});
  },
);

t.test(
  'divergence: a leader whose state differs steps down and gets the state of the majority',
  async (t) => {
    await testDivergence(t, 'leader', {});
  },
);

t.test('divergence: the state is also replaced when the log was compacted', async (t) => {
  await testDivergence(t, 'follower', small);
});

t.test('divergence: repeated comparisons of equal states cause no alarm, rebuild or election', async (t) => {
  const cluster = await TestCluster.led(3, small);
  const { term } = cluster.led.engine.status();
  for (let round = 0; round < 5; round++) {
    await fill(cluster, 1 + (round % 3), `r${round}-`, 60);
    await passComparison(cluster, `p${round}`);
  }
  await cluster.converge();
  const indexes = new Set(cluster.nodes.map(({ engine }) => engine.status().storage?.checkedIndex));
  t.equal(indexes.size, 1);
  t.notOk(indexes.has(0));
  t.equal(cluster.led.engine.status().term, term);
  for (const { engine } of cluster.nodes) t.match(engine.status(), { alarms: [], storage: { rebuilds: 0 } });
  await cluster.stopAll();
});

t.test('divergence: a node whose state differs repeatedly stops with STATE_DIVERGED', async (t) => {
  const cluster = await TestCluster.led(3);
  const deviating = cluster.followers[0];
  if (deviating === undefined) throw new Error('no follower');
  deviating.machine.twistOn = 'wrong';
  for (let round = 0; round < 20 && deviating.fatal.length === 0; round++) {
    await cluster.propose(cluster.led.id, 'wrong');
    await cluster.clock.advance(10_000).catch(() => undefined);
    const leader = cluster.led;
    void leader.engine.propose(Buffer.from(`p${round}`));
    await cluster.clock.advance(3_000);
  }
  t.match(deviating.fatal, [{ code: 'STATE_DIVERGED' }]);
  await cluster.stopAll();
});

t.test('comparison: only a majority of the voters decides which state is wrong', (t) => {
  const voters = [1, 2, 3];
  const fresh = (self: number): StateComparison => new StateComparison(self, () => voters);
  const one = fresh(1);
  t.match(one.add(1, 10, 'x'), { kind: 'agreed' });
  t.match(one.add(2, 10, 'y'), { kind: 'undecided', members: [2] });
  t.match(one.add(3, 10, 'y'), { kind: 'self-differs', trusted: [2, 3] });
  const two = fresh(2);
  t.match(two.add(3, 10, 'y'), { kind: 'agreed' }, 'no result without the digest of this node');
  t.match(two.add(2, 10, 'y'), { kind: 'agreed' });
  t.match(two.add(1, 10, 'x'), { kind: 'others-differ', members: [1] });
  t.match(two.add(1, 20, 'z'), { kind: 'agreed' });
  t.match(two.add(9, 20, 'z'), { kind: 'agreed' });
  t.match(
    two.add(2, 20, 'v'),
    { kind: 'undecided' },
    'a node without a vote does not count towards the majority',
  );
  const learner = fresh(9);
  t.match(learner.add(9, 10, 'x'), { kind: 'agreed' });
  learner.add(1, 10, 'y');
  t.match(
    learner.add(2, 10, 'y'),
    { kind: 'self-differs', trusted: [1, 2] },
    'the state of a learner is compared with the majority',
  );
  for (let index = 100; index < 200; index++) learner.add(1, index, 'y');
  t.match(learner.add(9, 10, 'x'), { kind: 'agreed' }, 'old digests are dropped');
  t.end();
});

t.test('damage: a running node does not serve damaged history and replaces its state', async (t) => {
  for (const which of ['leader', 'follower'] as const) {
    const cluster = await TestCluster.led(3, small);
    await fill(cluster, cluster.led.id, 'a', 300);
    await cluster.converge();
    await cluster.clock.advance(500);
    const victim = which === 'leader' ? cluster.led : cluster.followers[0];
    if (victim === undefined) throw new Error('no follower');
    const database = [...cluster.machineOf(victim.id).databases.values()].at(-1);
    const [key] = (await database?.keys({ gte: 's!', lt: 's"', limit: 1 }).all()) ?? [];
    await database?.del(key ?? '');
    const range = { from: 1, to: 1_000, limit: 1_000 };
    await t.rejects(
      victim.store.readStream('history', range),
      { code: 'DATA_DAMAGED' },
      'the read fails instead of skipping the record',
    );
    t.match(victim.engine.status().alarms, [/^state: Stream history has record/]);
    await cluster.until('the state is replaced', () => victim.engine.status().storage?.rebuilds === 1);
    await cluster.until('the node is a follower again', () => victim.engine.status().role === 'follower');
    t.equal((await victim.store.readStream('history', range)).length, 300);
    t.match(victim.engine.status().alarms, [/^state: rebuilt from node \d/]);
    await fill(cluster, victim.id, 'b', 10);
    await cluster.converge();
    checkSameTexts(t, cluster);
    await cluster.stopAll();
  }
});

/** The verifier of node 1, which is connected with nodes 2 and 3 and follows node 2. */
function verifierOfOne(barrier: () => Promise<void>) {
  const replaced: (readonly number[])[] = [];
  const links = new Links();
  for (const node of [2, 3]) links.up({ node, incarnation: 10 * node });
  const place = { host: 'h', peerPort: 1, chatPort: 2, httpPort: 3 };
  const directory = foundedBy([1, 2, 3].map((id) => memberOf({ id, ...place }, 10 * id)));
  const verifier = new StateVerifier({
    self: 10,
    node: 1,
    rebuilder: {
      isRebuilding: false,
      replace: async (_reason, peers) => {
        replaced.push(peers());
      },
    },
    links,
    clock: new VirtualClock(),
    logger: silentLogger,
    directory: () => directory,
    leader: () => 2,
    handOver: async () => false,
    barrier,
    fatal: (error) => {
      throw error;
    },
  });
  return { verifier, replaced };
}

t.test(
  'damage: no snapshot is fetched from a node whose state differs from that of the majority',
  async (t) => {
    const { verifier, replaced } = verifierOfOne(async () => undefined);
    for (const [member, digest] of [
      [10, 'x'],
      [30, 'y'],
      [20, 'x'],
    ] as const)
      verifier.compare(member, 7, digest);
    verifier.reportDamage(new StateDamage('value', 'Planted.'));
    await settle();
    t.strictSame(replaced, [[2]]);
  },
);

t.test('damage: a state that was replaced after the report is not replaced again', async (t) => {
  let answer: () => void = () => undefined;
  const { verifier, replaced } = verifierOfOne(
    () =>
      new Promise((resolve) => {
        answer = resolve;
      }),
  );
  verifier.reportDamage(new StateDamage('value', 'Planted.'));
  verifier.reset();
  answer();
  await settle();
  t.strictSame(replaced, []);
});

t.test('damage: the scrub finds damage that no read has found', async (t) => {
  const cluster = await TestCluster.led(3);
  await fill(cluster, cluster.led.id, 'a', 50);
  await cluster.converge();
  await cluster.clock.advance(500);
  const victim = cluster.followers[0];
  if (victim === undefined) throw new Error('no follower');
  const database = [...cluster.machineOf(victim.id).databases.values()].at(-1);
  const [key] = (await database?.keys({ gte: 's!', lt: 's"', limit: 1 }).all()) ?? [];
  await database?.del(key ?? '');
  await cluster.until('the state is replaced', () => victim.engine.status().storage?.rebuilds === 1, 120_000);
  await cluster.until('the node is a follower again', () => victim.engine.status().role === 'follower');
  t.equal((await victim.store.readStream('history', { from: 1, to: 50, limit: 50 })).length, 50);
  await cluster.stopAll();
});

t.test(
  'damage: without a leader, the node keeps running with an alarm and replaces its state later',
  async (t) => {
    const cluster = await TestCluster.led(3);
    await fill(cluster, cluster.led.id, 'a', 50);
    await cluster.converge();
    await cluster.clock.advance(500);
    const [victim, gone] = cluster.followers;
    if (victim === undefined || gone === undefined) throw new Error('too few followers');
    const leader = cluster.led;
    await cluster.stop(gone.id);
    cluster.network.isolate(leader.id, 'cut');
    await cluster.until('there is no leader', () => victim.engine.status().leader === null);
    const database = [...cluster.machineOf(victim.id).databases.values()].at(-1);
    const [key] = (await database?.keys({ gte: 's!', lt: 's"', limit: 1 }).all()) ?? [];
    await database?.del(key ?? '');
    await t.rejects(victim.store.readStream('history', { from: 1, to: 9, limit: 9 }), {
      code: 'DATA_DAMAGED',
    });
    await cluster.clock.advance(10_000);
    t.match(victim.engine.status().alarms, [/It is replaced as soon as another node leads/]);
    t.notOk(
      victim.engine.status().role === 'observer',
      'the node stays a voter, because its vote may be needed',
    );
    cluster.network.heal(leader.id);
    await cluster.until('the state is replaced', () => victim.engine.status().storage?.rebuilds === 1);
    await cluster.until('the node is a follower again', () => victim.engine.status().role === 'follower');
    await cluster.stopAll();
  },
);
