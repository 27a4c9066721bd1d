/** Outcomes, limits and retries of requests. */
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { maxUnsentRequests } from '../../src/client/request-queue.ts';
import type { Reply } from '../../src/protocol/requests.ts';
import { settle } from '../harness/virtual-clock.ts';
import { changesHeard, loggedIn, receipts, within, world } from './world.ts';

t.test('client: requests made before the first connection wait for it and end as receipts', async (t) => {
  const { clock, cluster, client } = world();
  const outcomes = Promise.all([
    client.register('bob', 'pw'),
    client.register('ann', 'pw'),
    client.login('ann', 'pw'),
    client.send('bob', 'hi'),
    client.users(),
  ]);
  const [, , login, send, users] = await within(clock, 200, outcomes);
  t.match(login, { kind: 'receipt', value: { op: 'login', user: 'ann' } });
  t.match(send, { kind: 'receipt', value: { op: 'send', to: 'bob', online: false, sequence: 1 } });
  t.match(users, { kind: 'receipt', value: { users: [{ name: 'ann', online: true }, { name: 'bob' }] } });
  t.equal(client.user, 'ann');
  t.strictSame(
    cluster.messages.map((message) => message.text),
    ['hi'],
  );
});

t.test('client: a rejection is an outcome, not a throw, and is not repeated', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const outcome = await within(clock, 50, client.send('nobody', 'hi'));
  t.match(outcome, { kind: 'rejection', code: 'UNKNOWN_USER' });
  await clock.advance(2_000);
  t.equal(changesHeard(cluster, 'send').length, 1);
});

t.test(
  'client: requests made in the same turn share a frame, and no frame exceeds the size limit',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const before = cluster.frames.length;
    const sends = Array.from({ length: 100 }, (_, index) => client.send('bob', `m${index}`));
    await settle();
    t.equal(cluster.frames.length - before, 1);
    t.equal(receipts(await within(clock, 50, Promise.all(sends))), 100);
    const large = Array.from({ length: 40 }, () => client.send('bob', 'é'.repeat(4_000)));
    t.equal(receipts(await within(clock, 50, Promise.all(large))), 40);
    t.ok(cluster.frames.every((frame) => Buffer.byteLength(frame) <= limits.frameBytes));
  },
);

t.test(
  'client: a request larger than a frame is rejected locally instead of breaking the connection',
  async (t) => {
    const { client } = await loggedIn();
    t.match(await client.send('bob', '\u0001'.repeat(20_000)), { kind: 'rejection', code: 'TOO_LONG' });
  },
);

t.test(
  'client: sends at most one window of requests, queues the next ones, and rejects the rest as BUSY',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.setLeader(null);
    const all = limits.inFlightPerSession + maxUnsentRequests;
    const replies: Reply[] = [];
    for (let made = 0; made < all + 3; made++)
      void client.send('bob', 'x').then((reply) => replies.push(reply));
    await clock.advance(5);
    t.equal(
      replies.filter((reply) => reply.kind === 'rejection' && reply.code === 'BUSY').length,
      all + 3 - maxUnsentRequests,
    );
    t.equal(changesHeard(cluster, 'send').length, limits.inFlightPerSession);
    await client.close();
  },
);

t.test('client: the window of request numbers starts at the lowest unanswered one', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  cluster.refusals.push('BUSY');
  const first = client.send('bob', 'first');
  const rest = Array.from({ length: limits.inFlightPerSession + 50 }, (_, i) => client.send('bob', `${i}`));
  await clock.advance(4);
  const [lowest] = changesHeard(cluster, 'send');
  const highest = Math.max(...changesHeard(cluster, 'send').map(({ n }) => n));
  t.equal(highest - (lowest?.n ?? 0), limits.inFlightPerSession - 1);
  t.equal(receipts(await within(clock, 500, Promise.all([first, ...rest]))), rest.length + 1);
});

t.test('client: a rejection made without the log does not settle an earlier attempt', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  cluster.refusals.push('LOW_SPACE');
  t.match(await within(clock, 100, client.send('bob', 'first')), { kind: 'rejection', code: 'LOW_SPACE' });
  for (const [leader, code] of [
    [1, 'LOW_SPACE'],
    [2, 'RATE_LIMITED'],
  ] as const) {
    cluster.losesReplies = 1;
    const sent = client.send('bob', `before ${code}`);
    await clock.advance(3);
    cluster.refusals.push(code, code);
    cluster.kill(leader);
    cluster.setLeader(leader + 1);
    t.match(await within(clock, 5_000, sent), { kind: 'receipt' }, `committed before ${code}`);
    await clock.advance(1_000);
  }
  t.strictSame(
    cluster.messages.map(({ text }) => text),
    ['before LOW_SPACE', 'before RATE_LIMITED'],
  );
});

t.test(
  'client: repeats an unanswered request on a healthy connection after the time limit of a node',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.losesReplies = 1;
    const outcome = await within(clock, limits.operationMs + 3_000, client.send('bob', 'once'));
    t.equal(outcome.kind, 'receipt');
    t.equal(cluster.messages.length, 1);
  },
);

t.test(
  'client: repeats a request with the same number after temporary refusals and unknown outcomes',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    cluster.refusals.push('UNAVAILABLE', 'BUSY', 'unknown', 'TOO_MANY_IN_FLIGHT');
    const outcome = await within(clock, 2_000, client.send('bob', 'hi'));
    t.equal(outcome.kind, 'receipt');
    const heard = changesHeard(cluster, 'send');
    t.ok(heard.length >= 5);
    t.strictSame([...new Set(heard.map(({ n }) => n))], [2]);
  },
);

t.test(
  'client: a change that times out is unknown if it may have been executed, and otherwise rejected',
  async (t) => {
    const { clock, cluster, client } = await loggedIn({ giveUpMs: 300, readGiveUpMs: 200 });
    cluster.losesReplies = 1;
    t.match(await within(clock, 400, client.send('bob', 'a')), { kind: 'unknown' });
    cluster.refusals.push(...Array.from({ length: 100 }, () => 'BUSY' as const));
    t.match(await within(clock, 400, client.send('bob', 'b')), { kind: 'rejection', code: 'BUSY' });
    cluster.refusals.length = 0;
    cluster.setLeader(null);
    t.match(await within(clock, 400, client.users()), { kind: 'rejection', code: 'UNAVAILABLE' });
    for (const { id } of cluster.nodes) cluster.kill(id);
    await clock.advance(100);
    t.match(await within(clock, 400, client.send('bob', 'c')), { kind: 'rejection', code: 'UNAVAILABLE' });
  },
);

t.test('client: the retries of a long queue are gathered, and each succeeds once', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const texts = Array.from({ length: 1_000 }, (_, at) => `${at}`);
  cluster.refusals.push(...Array.from({ length: 5 * texts.length }, () => 'BUSY' as const));
  const before = cluster.frames.length;
  await within(clock, 10_000, Promise.all(texts.map((text) => client.send('bob', text))));
  t.ok(cluster.frames.length - before < texts.length, 'a frame carries many of the 6,000 attempts');
  t.same(cluster.messages.map(({ text }) => text).sort(), texts.sort());
});

t.test(
  'client: joins a list sent in several replies, even if the connection breaks between them',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    for (let i = 1; i <= 50; i++) cluster.post('bob', 'ann', `${i}`);
    cluster.entriesPerReply = 7;
    const texts = (outcome: Reply): string[] =>
      outcome.kind === 'receipt' && outcome.value.op === 'history'
        ? outcome.value.messages.map((m) => m.text)
        : [];
    const all = Array.from({ length: 50 }, (_, i) => `${i + 1}`);
    t.strictSame(texts(await within(clock, 200, client.history('bob', { limit: 1_000 }))), all);
    t.strictSame(
      texts(await within(clock, 200, client.history('bob', { limit: 10, before: 21 }))),
      all.slice(10, 20),
    );
    cluster.losesLastParts = 1;
    const broken = client.history('bob');
    await clock.advance(5);
    cluster.kill(1);
    cluster.setLeader(2);
    t.strictSame(texts(await within(clock, 200, broken)), all);
  },
);

t.test('client: close() settles unanswered requests and leaves no timer', async (t) => {
  const { clock, cluster, client, kinds } = await loggedIn();
  cluster.setLeader(null);
  const sent = client.send('bob', 'sent');
  await clock.advance(3);
  const made = client.users();
  await client.close();
  t.match(await sent, { kind: 'unknown' });
  t.match(await made, { kind: 'rejection', code: 'UNAVAILABLE' });
  t.match(await client.send('bob', 'late'), { kind: 'rejection', code: 'UNAVAILABLE' });
  t.equal(kinds().at(-1), 'closed');
  await clock.advance(6_000);
  t.equal(clock.timers, 0);
});
