/** How the client spares a node with many connections. */
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { settle } from '../harness/virtual-clock.ts';
import { loggedIn, within } from './world.ts';

t.test('client: in a crowd, waits for a slow node, stays on a follower and delays its standby', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const load = (connections: number): void => cluster.tellUser('ann', { ev: 'load', connections });
  load(8_192);
  await clock.advance(10);
  const [standby = 0] = cluster.connected('silent');
  const leader = standby === 2 ? 3 : 2;
  const dials = cluster.dialled.length;
  cluster.welcomeMs.set(standby, 3_000);
  cluster.kill(1);
  cluster.setLeader(leader);
  for (let passed = 0; client.node !== standby && passed < 6_000; passed++) await clock.advance(1);
  load(8_192);
  await clock.advance(1_000);
  t.equal(client.node, standby);
  t.equal(cluster.dialled.length, dials, 'no handshake');
  await clock.advance(200_000);
  t.equal(client.node, standby);
  t.strictSame(cluster.connected('silent'), [leader]);
  load(0);
  await clock.advance(200);
  t.equal(client.node, leader, 'moves when the crowd is gone');
});

for (const [what, connections, commitMs, pauseMs, moves] of [
  ['a person stays on a follower', 100, 5, 1_000, false],
  ['a writer who waits often but briefly stays', 100, 300, 100, false],
  ['a busy program moves to the leader', 100, 5, 0, true],
  ['a writer whose node is slow moves to the leader', 100, 3_000, 1_000, true],
  ['a writer stays once it has grown large', limits.largeCrowdConnections, 3_000, 0, false],
] as const) {
  t.test(`client: in a small crowd, ${what}`, async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.tellUser('ann', { ev: 'load', connections });
    cluster.setLeader(2);
    cluster.commitMs = commitMs;
    await clock.advance(5_000);
    t.equal(client.node, 1);
    let isWriting = true;
    const written = (async () => {
      while (isWriting) {
        await client.send('bob', 'hi');
        if (pauseMs > 0) await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
      }
    })();
    await clock.advance(2_500);
    t.equal(client.node, moves ? 2 : 1);
    isWriting = false;
    await within(clock, 5_000, written);
  });
}

for (const [what, connections, commitMs, moves] of [
  ['a small crowd leaves a former leader that does not answer', 100, 3_000, true],
  ['a small crowd stays on a former leader that answers', 100, 80, false],
  ['a large crowd stays on a former leader that is slow', limits.largeCrowdConnections, 3_000, false],
] as const) {
  t.test(`client: ${what}`, async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.tellUser('ann', { ev: 'load', connections });
    await clock.advance(10_000);
    const [standby = 0] = cluster.connected('silent');
    const dials = cluster.dialled.length;
    cluster.commitMs = commitMs;
    const sent = client.send('bob', 'hi');
    await clock.advance(10);
    cluster.commitMs = 0;
    cluster.setLeader(null);
    cluster.setLeader(standby === 2 ? 3 : 2);
    await clock.advance(150);
    t.equal(client.node, moves ? standby : 1);
    t.equal(cluster.dialled.length, dials, 'no handshake');
    t.equal((await within(clock, moves ? 1 : 3_000, sent)).kind, 'receipt');
    t.equal(cluster.messages.length, 1);
  });
}

const elected = { ev: 'leader', leader: 2 };
for (const [what, report, connections, hangs, movesAfterMs] of [
  ['leaves a leader that was replaced and hangs', elected, 0, true, 100],
  ['does so in a small crowd too', elected, 100, true, 100],
  ['stays on a former leader that answers', elected, 100, false, null],
  ['ignores an election in a large crowd', elected, limits.largeCrowdConnections, true, null],
  ['leaves a crowded node that is silent', { ev: 'silent', node: 1 }, 8_000, true, 900],
  ['stays on a node that is silent only to another', { ev: 'silent', node: 1 }, 8_000, false, null],
  ['ignores the silence of a third node', { ev: 'silent', node: 4 }, 8_000, true, null],
] as const) {
  t.test(`client: on a report of its standby, a reader ${what}`, async (t) => {
    const { clock, cluster, client, got } = await loggedIn();
    cluster.tellUser('ann', { ev: 'load', connections });
    await clock.advance(100_000);
    cluster.post('bob', 'ann', 'before');
    await clock.advance(10);
    const [standby = 0] = cluster.connected('silent');
    if (hangs) cluster.freeze(1);
    cluster.tellStandbys(report);
    cluster.setLeader(standby);
    cluster.post('bob', 'ann', 'after');
    await clock.advance(movesAfterMs ?? 2_000);
    t.equal(client.node, 1);
    await clock.advance(30);
    t.equal(client.node, movesAfterMs === null ? 1 : standby);
    t.strictSame(got, hangs && movesAfterMs === null ? ['before'] : ['before', 'after']);
  });
}

for (const [what, sends, welcomeMs, waits] of [
  ['waits long for a welcome', 'never', 30_000, true],
  ['keeps waiting for the welcome when a message is written', 'after', 30_000, true],
  ['gives up a node that does not welcome it', 'never', 40_000, false],
  ['waits less if it sent an interrupted message with its hello', 'before', 12_000, false],
] as const) {
  t.test(`client: in a crowd, ${what}`, async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.tellUser('ann', { ev: 'load', connections: 8_192 });
    await clock.advance(10);
    const [standby = 0] = cluster.connected('silent');
    const other = standby === 2 ? 3 : 2;
    cluster.welcomeMs.set(standby, welcomeMs);
    if (sends === 'before') void client.send('bob', 'hi');
    await settle();
    cluster.kill(1);
    cluster.setLeader(other);
    await clock.advance(3_000);
    if (sends === 'after') void client.send('bob', 'hi');
    for (let passed = 0; client.node === null && passed < 60_000; passed += 10) await clock.advance(10);
    t.equal(client.node, waits ? standby : other);
  });
}

for (const [when, waitMs] of [
  ['before', 5],
  ['after', 3_000],
] as const) {
  t.test(`client: in a crowd, asks to go first for a message written ${when} its hello`, async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.tellUser('ann', { ev: 'load', connections: 8_192 });
    await clock.advance(10);
    cluster.kill(1);
    const from = cluster.heard.length;
    const heardAfter = async (delayMs: number) => {
      await clock.advance(delayMs);
      return cluster.heard.slice(from).map(({ request }) => request.op);
    };
    await clock.advance(waitMs);
    void client.request({ op: 'users' });
    t.strictSame(await heardAfter(60), when === 'before' ? [] : ['hello'], 'not for a read');
    const sent = client.send('bob', 'hi');
    t.strictSame(await heardAfter(60), ['hello', 'ping']);
    t.strictSame(await heardAfter(1_000), ['hello', 'ping'], 'once');
    cluster.setLeader(2);
    await clock.advance(100);
    t.match(await sent, { kind: 'receipt' });
  });
}

t.test('client: in a crowd, acknowledges messages of groups late and direct ones at once', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  client.onMessage(() => undefined);
  cluster.tellUser('ann', { ev: 'load', connections: 8_192 });
  const acknowledgedAfter = async (to: string, index: number, waitMs: number) => {
    const position = { conversation: `${index}`, sequence: 1, index, number: 1, sentMs: 1 };
    cluster.tellUser('ann', { ev: 'message', from: 'bob', to, text: 'hi', ...position });
    await clock.advance(waitMs);
    return cluster.acknowledged.get('ann');
  };
  t.equal(await acknowledgedAfter('#team', 100, 150), undefined);
  t.equal(await acknowledgedAfter('ann', 101, 150), 101);
  t.equal(await acknowledgedAfter('#team', 102, 17_000), 102);
});

t.test('client: a read mark that may wait does so in a crowd only, also through a failover', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const marksAfter = async (waitMs: number) => {
    await clock.advance(waitMs);
    return cluster.heard
      .splice(0)
      .flatMap(({ request }) => (request.op === 'read' ? [request.sequence] : []));
  };
  client.markRead('g:2', 0);
  client.markRead('g:1', 1, { mayWait: true });
  t.same(await marksAfter(150), [1], 'an empty conversation needs no mark');
  cluster.tellUser('ann', { ev: 'load', connections: 8_192 });
  await clock.advance(10);
  for (const sequence of [3, 2]) client.markRead('g:1', sequence, { mayWait: true });
  t.same(await marksAfter(150), []);
  t.same(await marksAfter(17_000), [3]);
  client.markRead('g:1', 4, { mayWait: true });
  client.markRead('g:1', 4);
  t.same(await marksAfter(150), [4], 'the default is prompt');
  client.markRead('g:1', 5, { mayWait: true });
  client.flush();
  t.same(await marksAfter(10), [5]);
  cluster.kill(1);
  cluster.setLeader(2);
  await clock.advance(10);
  client.markRead('g:1', 6, { mayWait: true });
  for (let passed = 0; client.node === null && passed < 6_000; passed++) await clock.advance(1);
  t.same(await marksAfter(150), []);
  t.same(await marksAfter(17_000), [6]);
});

t.test(
  'client: repeats the read marks that its failed node had not confirmed, the newest 1,024',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const marksAfterKill = async (node: number) => {
      await clock.advance(150);
      cluster.heard.splice(0);
      cluster.kill(node);
      cluster.setLeader(node + 1);
      await clock.advance(2_000);
      return cluster.heard.flatMap(({ request }) =>
        request.op === 'read' ? [`${request.conversation} ${request.sequence}`] : [],
      );
    };
    const confirm = (conversation: string, sequence: number) =>
      cluster.tellUser('ann', { ev: 'changed', what: 'read', conversation, sequence });
    for (const conversation of ['g:1', 'g:2', 'g:3']) client.markRead(conversation, 5);
    await clock.advance(150);
    client.markRead('g:3', 2);
    confirm('g:1', 5);
    confirm('g:2', 4);
    t.same(await marksAfterKill(1), ['g:2 5', 'g:3 5']);
    const many = Array.from({ length: 3_000 }, (_, at) => `d:1:${at}`);
    for (const conversation of many) client.markRead(conversation, 1);
    t.same(
      await marksAfterKill(2),
      many.slice(-1_024).map((conversation) => `${conversation} 1`),
    );
  },
);

for (const [what, connections, ends, early, late] of [
  ['at once', 0, false, [true], []],
  ['later in a crowd', 8_192, false, [], [true]],
  ['not if the program ends that meanwhile', 8_192, true, [], [false]],
] as const) {
  t.test(`client: after a failover, watches presence again: ${what}`, async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const watchesAfter = async (waitMs: number) => {
      await clock.advance(waitMs);
      return cluster.heard.splice(0).flatMap(({ request }) => (request.op === 'watch' ? [request.on] : []));
    };
    void client.ask({ op: 'watch', on: true });
    cluster.tellUser('ann', { ev: 'load', connections });
    t.same(await watchesAfter(100), [true]);
    cluster.kill(1);
    cluster.setLeader(cluster.connected('silent')[0] ?? 2);
    t.same(await watchesAfter(5_000), early);
    if (ends) void client.ask({ op: 'watch', on: false });
    t.same(await watchesAfter(15_000), late);
  });
}

for (const [what, code, ends, expected] of [
  ['is repeated until a busy node accepts it', 'BUSY', false, 1],
  ['is not repeated after a final refusal', 'BAD_REQUEST', false, 0],
  ['is not repeated after the program has ended it', 'BUSY', true, 0],
] as const) {
  t.test(`client: after a failover, the subscription to presence ${what}`, async (t) => {
    const { clock, cluster, client } = await loggedIn();
    void client.watch();
    await clock.advance(100);
    cluster.refusedReads.set('watch', code);
    cluster.kill(1);
    cluster.setLeader(2);
    await clock.advance(2_000);
    if (ends) void client.ask({ op: 'watch', on: false });
    await clock.advance(30_000);
    cluster.refusedReads.clear();
    cluster.heard.length = 0;
    await clock.advance(30_000);
    t.equal(cluster.heard.filter(({ request }) => request.op === 'watch').length, expected);
  });
}
