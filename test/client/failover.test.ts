/** When the client changes nodes, and what it repeats then. */
import t from 'tap';
import type { Reply } from '../../src/protocol/requests.ts';
import { changesHeard, loggedIn, receipts, within } from './world.ts';

t.test(
  'client: fails over from a killed leader at once, and each unanswered request is executed once',
  async (t) => {
    const { clock, cluster, client, statuses, got } = await loggedIn();
    t.equal(client.node, 1);
    cluster.losesReplies = 3;
    const sends = Array.from({ length: 5 }, (_, index) => client.send('bob', `m${index}`));
    await clock.advance(2);
    statuses.length = 0;
    const dialled = cluster.dialled.length;
    cluster.kill(1);
    await clock.advance(4);
    t.match(statuses[0], { kind: 'down', node: 1 });
    const last = cluster.heard.slice(-4).filter(({ node }) => node !== 1);
    t.same(
      last.map(({ request }) => request.op),
      ['hello', 'send', 'send', 'send'],
      'the standby received the hello and the three unanswered messages',
    );
    t.equal(cluster.dialled.length, dialled, 'without a new handshake');
    cluster.setLeader(3);
    t.equal(receipts(await within(clock, 30, Promise.all(sends))), 5);
    t.strictSame(
      cluster.messages.map((message) => message.text),
      ['m0', 'm1', 'm2', 'm3', 'm4'],
    );
    await clock.advance(300);
    t.equal(client.node, 3, 'the client moved to the new leader');
    t.strictSame(got, ['m0', 'm1', 'm2', 'm3', 'm4'], 'each message once');
    t.match(statuses.filter(({ kind }) => kind === 'connected').at(-1), { node: 3, planned: true });
  },
);

t.test(
  'client: after a failover, requests are repeated in order, with their numbers and the lowest unanswered',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.losesReplies = 3;
    const sends = Array.from({ length: 3 }, (_, index) => client.send('bob', `m${index}`));
    await clock.advance(3);
    cluster.kill(1);
    cluster.setLeader(2);
    await within(clock, 100, Promise.all(sends));
    const heard = changesHeard(cluster, 'send');
    t.strictSame(
      heard.slice(3, 6).map(({ n, low }) => [n, low]),
      [
        [2, 2],
        [3, 2],
        [4, 2],
      ],
    );
  },
);

t.test('client: unanswered reads are repeated on the next node', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  cluster.setLeader(null);
  const users = client.users();
  await clock.advance(20);
  cluster.kill(1);
  await clock.advance(20);
  cluster.setLeader(2);
  t.match(await within(clock, 100, users), { kind: 'receipt', value: { op: 'users' } });
});

t.test('client: leaves a node that stops responding while a request waits', async (t) => {
  const { clock, cluster, client, statuses } = await loggedIn();
  cluster.freeze(1);
  cluster.setLeader(2);
  const began = clock.monotonicMs();
  const outcome = await within(clock, 1_000, client.send('bob', 'hi'));
  t.equal(outcome.kind, 'receipt');
  t.ok(clock.monotonicMs() - began < 400, `after ${clock.monotonicMs() - began} ms`);
  t.ok(statuses.some((status) => status.kind === 'down' && status.node === 1));
  cluster.thaw(1);
  await clock.advance(1_000);
  t.strictSame(
    cluster.messages.map((message) => message.text),
    ['hi'],
    'the request is not executed again when the old node recovers',
  );
});

for (const [since, writes, seconds] of [
  ['its request', true, 0.4],
  ['the last frame, without a request', false, 4],
] as const) {
  t.test(`client: reports the silence of a node that hangs since ${since}`, async (t) => {
    const { clock, cluster, client, statuses } = await loggedIn();
    cluster.freeze(1);
    cluster.setLeader(2);
    await clock.advance(1_000);
    if (writes) void client.send('bob', 'hi');
    await clock.advance(4_000);
    const { silentMs } = Object(statuses.find(({ kind }) => kind === 'down'));
    t.equal(Math.round(silentMs / 100) / 10, seconds);
  });
}

t.test('client: detects a node that stops responding even without requests', async (t) => {
  const { clock, cluster, got, kinds } = await loggedIn();
  cluster.freeze(1);
  cluster.setLeader(2);
  cluster.post('bob', 'ann', 'are you there?');
  await clock.advance(4_500);
  t.ok(kinds().includes('down'));
  t.strictSame(got, ['are you there?']);
});

t.test(
  'client: keeps a stalled node that recovers before another one answers, and repeats nothing',
  async (t) => {
    const { clock, cluster, client, kinds } = await loggedIn();
    cluster.freeze(1);
    const send = client.send('bob', 'hi');
    await clock.advance(800);
    t.ok(
      cluster.heard.filter(({ node, request }) => node !== 1 && request.op === 'hello').length > 0,
      'another node was contacted',
    );
    cluster.thaw(1);
    t.equal((await within(clock, 50, send)).kind, 'receipt');
    t.notOk(kinds().includes('down'));
    t.equal(client.node, 1);
    t.equal(changesHeard(cluster, 'send').length, 1);
    await clock.advance(500);
    t.strictSame([cluster.connected('greeted'), cluster.connected('silent').length], [[1], 1]);
  },
);

t.test('client: does not leave a node that is slow to answer one request', async (t) => {
  const { clock, cluster, client, kinds } = await loggedIn();
  cluster.losesReplies = 1;
  void client.send('bob', 'slow');
  await clock.advance(3_000);
  t.notOk(kinds().includes('down'));
  t.equal(client.node, 1);
});

t.test(
  'client: reports an unreachable cluster once, keeps trying, and resumes when nodes are back',
  async (t) => {
    const { clock, cluster, client, statuses, kinds } = await loggedIn();
    for (const { id } of cluster.nodes) cluster.kill(id);
    const send = client.send('bob', 'typed meanwhile');
    await clock.advance(20_000);
    t.equal(kinds().filter((kind) => kind === 'unreachable').length, 1);
    const dialled = cluster.dialled.length;
    await clock.advance(10_000);
    t.ok(cluster.dialled.length - dialled <= 60, 'the back-off bounds the attempts');
    cluster.restart(2);
    cluster.restart(3);
    cluster.setLeader(2);
    t.equal((await within(clock, 2_000, send)).kind, 'receipt');
    t.match(statuses.filter(({ kind }) => kind === 'resumed').at(-1), { user: 'ann' });
    t.equal(cluster.messages.length, 1);
  },
);

t.test('client: moves to another node without a failure when its node shuts down as planned', async (t) => {
  const { clock, cluster, client, kinds } = await loggedIn();
  const outcomes: Reply[] = [];
  for (let step = 0; step < 40; step++) {
    void client.send('bob', `m${step}`).then((reply) => outcomes.push(reply));
    if (step === 10) {
      cluster.setLeader(2);
      cluster.stop(1);
    }
    await clock.advance(5);
  }
  await clock.advance(500);
  t.equal(receipts(outcomes), 40);
  t.notOk(kinds().includes('down'));
  t.equal(client.node, 2);
  t.strictSame(
    cluster.messages.map((message) => message.text),
    outcomes.map((_, index) => `m${index}`),
  );
});

t.test(
  'client: keeps working while all nodes that it was started with are replaced, one at a time',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const outcomes: Reply[] = [];
    for (const gone of [1, 2, 3]) {
      const fresh = cluster.addNode();
      cluster.setMembers([gone, gone + 1, gone + 2, fresh]);
      await clock.advance(200);
      void client.send('bob', `before ${gone}`).then((reply) => outcomes.push(reply));
      // The order of a removal: transfer of leadership, change of membership, shutdown.
      cluster.setLeader(gone + 1);
      cluster.setMembers([gone + 1, gone + 2, fresh]);
      cluster.stop(gone);
      await clock.advance(1_000);
      void client.send('bob', `after ${gone}`).then((reply) => outcomes.push(reply));
      await clock.advance(200);
    }
    t.equal(receipts(outcomes), 6);
    t.ok([4, 5, 6].includes(client.node ?? 0), `it uses node ${client.node}`);
    // The client knows the remaining nodes only from other nodes, and can connect to them, too.
    cluster.kill(client.node ?? 0);
    cluster.setLeader(6);
    const last = client.send('bob', 'the end');
    t.match(await within(clock, 5_000, last), { kind: 'receipt' });
  },
);

t.test('client: moves to the leader and keeps an idle standby connection to another node', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  cluster.setLeader(3);
  await clock.advance(500);
  t.equal(client.node, 3);
  t.strictSame(cluster.connected('greeted'), [3]);
  t.equal(cluster.connected('silent').length, 1);
  t.not(cluster.connected('silent')[0], 3);
});

t.test('client: a move to the leader delays no receipt, and closes the previous connection', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  cluster.commitMs = 20;
  cluster.setLeader(3);
  const texts = Array.from({ length: 60 }, (_, at) => `text ${at}`);
  const latenciesMs: number[] = [];
  for (const text of texts) {
    const sentMs = clock.monotonicMs();
    void client.send('ann', text).then(() => latenciesMs.push(clock.monotonicMs() - sentMs));
    await clock.advance(5);
  }
  await clock.advance(100);
  t.strictSame(latenciesMs, Array(texts.length).fill(22));
  t.strictSame(
    cluster.messages.map(({ text }) => text),
    texts,
  );
  t.strictSame(cluster.connected('greeted'), [3]);
});

t.test('client: contacts other nodes while its own knows no leader', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  cluster.setLeader(null);
  const send = client.send('bob', 'hi');
  await clock.advance(1_500);
  const asked = new Set(
    cluster.heard.filter(({ request }) => request.op === 'hello').map(({ node }) => node),
  );
  t.ok(asked.size >= 2, 'another node was contacted');
  cluster.setLeader(3);
  t.equal((await within(clock, 200, send)).kind, 'receipt');
});

t.test('client: an idle reader leaves a node that is cut off from the others', async (t) => {
  for (const [connections, stayMs, leaveMs] of [
    [0, 900, 200],
    [8_000, 4_900, 4_200],
  ] as const) {
    const { clock, cluster, client } = await loggedIn();
    cluster.setLeader(2);
    cluster.tellUser('ann', { ev: 'load', connections });
    cluster.tellUser('ann', { ev: 'leader', leader: null });
    await clock.advance(stayMs);
    t.equal(client.node, 1, 'it waits for an election');
    await clock.advance(leaveMs);
    t.not(client.node, 1);
  }
});

t.test('client: without any leader, an idle client keeps its node and seldom asks the others', async (t) => {
  for (const [connections, most] of [
    [0, 30],
    [8_000, 2],
  ] as const) {
    const { clock, cluster, client } = await loggedIn();
    cluster.tellUser('ann', { ev: 'load', connections });
    cluster.setLeader(null);
    const before = cluster.dialled.length;
    await clock.advance(60_000);
    t.equal(client.node, 1);
    t.ok(cluster.dialled.length - before <= most, `${cluster.dialled.length - before} connections`);
    cluster.setLeader(1);
    await clock.advance(100_000);
    t.same(
      [cluster.connected('greeted'), cluster.connected('silent').length],
      [[1], 1],
      'it stays, with a standby',
    );
  }
});

t.test('client: treats a node that violates the protocol as failed, and continues', async (t) => {
  const { clock, cluster, client, kinds } = await loggedIn();
  cluster.tellUser('ann', ['nonsense']);
  await clock.advance(5);
  t.ok(kinds().includes('down'));
  t.equal((await within(clock, 200, client.send('bob', 'hi'))).kind, 'receipt');
});

t.test(
  'client: limits the rate of new connections when each one breaks right after its welcome',
  async (t) => {
    const { clock, cluster } = await loggedIn();
    const before = cluster.heard.length;
    for (let passed = 0; passed < 2_000; passed++) {
      cluster.breakUser('ann');
      await clock.advance(1);
    }
    const hellos = cluster.heard.slice(before).filter(({ request }) => request.op === 'hello').length;
    t.ok(hellos < 40, `${hellos} attempts in two seconds`);
  },
);
