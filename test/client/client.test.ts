/** Tests the client against an in-memory cluster with a virtual clock, so that each fault happens at an exact time. */
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import { Client } from '../../src/client/client.ts';
import { maxQueuedEvents } from '../../src/client/inbox.ts';
import { maxUnsentRequests } from '../../src/client/request-queue.ts';
import type { Status } from '../../src/client/status.ts';
import type { ClientOptions } from '../../src/client/types.ts';
import type { MessageEntry, Reply } from '../../src/protocol/requests.ts';
import { settle, VirtualClock } from '../harness/virtual-clock.ts';
import { countingSecrets, FakeCluster } from './fake-cluster.ts';

interface World {
  readonly clock: VirtualClock;
  readonly cluster: FakeCluster;
  readonly client: Client;
  readonly statuses: Status[];
  /** Texts that reached the handler, in order. */
  readonly got: string[];
  kinds(): string[];
}

function world(options: Partial<ClientOptions> = {}, nodes = 3): World {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock, nodes);
  const statuses: Status[] = [];
  const got: string[] = [];
  const client = new Client({
    nodes: cluster.addresses,
    clock,
    random: seededRandom(7),
    dialer: cluster,
    secrets: countingSecrets(),
    onStatus: (status) => statuses.push(status),
    ...options,
  });
  client.onMessage((message) => {
    got.push(message.text);
  });
  return { clock, cluster, client, statuses, got, kinds: () => statuses.map((status) => status.kind) };
}

/** Advances the clock until the promise is fulfilled, for at most `ms`. */
async function within<T>(clock: VirtualClock, ms: number, promise: Promise<T>): Promise<T> {
  let value: { readonly result: T } | null = null;
  void promise.then((result) => {
    value = { result };
  });
  for (let passed = 0; value === null && passed < ms; passed++) await clock.advance(1);
  await settle();
  if (value === null) throw new Error(`not settled within ${ms} ms`);
  return (value as { readonly result: T }).result;
}

/** A client logged in as ann, connected to the leader and a standby. The account bob exists. */
async function loggedIn(options: Partial<ClientOptions> = {}): Promise<World> {
  const made = world(options);
  made.cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  await within(made.clock, 200, made.client.login('ann', 'pw'));
  await made.clock.advance(400);
  return made;
}

/** Closes the client and creates another one with the same session, as a restarted program does. */
async function restartClient({
  clock,
  cluster,
  client,
}: Pick<World, 'clock' | 'cluster' | 'client'>): Promise<Client> {
  const { session } = client;
  await client.close();
  const random = seededRandom(8);
  return new Client({
    nodes: cluster.addresses,
    clock,
    random,
    dialer: cluster,
    secrets: countingSecrets(),
    session,
  });
}

function receipts(replies: readonly Reply[]): number {
  return replies.filter((reply) => reply.kind === 'receipt').length;
}

function changesHeard(cluster: FakeCluster, op: string): { node: number; n: number; low: number }[] {
  return cluster.heard.flatMap(({ node, request }) =>
    'n' in request && request.op === op ? [{ node, n: request.n, low: request.low }] : [],
  );
}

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
  'client: a token login is repeated after temporary refusals, and given up if the token is invalid',
  async (t) => {
    const { clock, cluster, client, kinds } = world({ token: 'good' });
    cluster.tokens.set('good', 'ann');
    cluster.accounts.set('bob', 'pw');
    cluster.refusals.push('LOW_SPACE', 'LOW_SPACE', 'RATE_LIMITED');
    const sent = client.send('bob', 'at last');
    t.match(await within(clock, 60_000, sent), { kind: 'receipt' });
    t.equal(client.user, 'ann');
    t.notOk(kinds().includes('token-refused'));
    const other = world({ token: 'bad' });
    t.match(await within(other.clock, 60_000, other.client.send('bob', 'never')), { code: 'AUTH_REQUIRED' });
    t.ok(other.kinds().includes('token-refused'));
  },
);

t.test('client: the next login finds out that one which was given up has taken effect', async (t) => {
  const { clock, cluster, client, kinds } = world({ giveUpMs: 200 });
  cluster.accounts.set('ann', 'pw');
  const logIn = async (): Promise<Reply> => {
    const outcome = client.login('ann', 'pw');
    await clock.advance(400);
    return await outcome;
  };
  const resumptions = (): number => kinds().filter((kind) => kind === 'resumed').length;
  await clock.advance(100);
  cluster.losesReplies = 1;
  t.match(await logIn(), { kind: 'unknown' });
  t.equal(client.user, null);
  t.match(await logIn(), { code: 'ALREADY_LOGGED_IN' });
  t.strictSame([client.user, resumptions()], ['ann', 1]);
  t.match(await logIn(), { code: 'ALREADY_LOGGED_IN' });
  t.equal(resumptions(), 1, 'a client that knows its user keeps its connection');
});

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

t.test('client: the retries of a long queue are gathered, and each succeeds once', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const texts = Array.from({ length: 1_000 }, (_, at) => `${at}`);
  cluster.refusals.push(...Array.from({ length: 5 * texts.length }, () => 'BUSY' as const));
  const before = cluster.frames.length;
  await within(clock, 10_000, Promise.all(texts.map((text) => client.send('bob', text))));
  t.ok(cluster.frames.length - before < texts.length, 'a frame carries many of the 6,000 attempts');
  t.same(cluster.messages.map(({ text }) => text).sort(), texts.sort());
});

t.test('client: a login that succeeds while the client moves to another node remains valid', async (t) => {
  const { clock, cluster, client, kinds } = world();
  cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  await clock.advance(200);
  cluster.welcomeMs.set(3, 300);
  cluster.setLeader(3);
  const isGreeted = (): boolean =>
    cluster.heard.some(({ node, request }) => node === 3 && request.op === 'hello');
  for (let passed = 0; !isGreeted() && passed < 200; passed++) await clock.advance(1);
  t.ok(isGreeted(), 'node 3 received the hello');
  t.not(client.node, 3);
  t.match(await within(clock, 100, client.login('ann', 'pw')), { kind: 'receipt' });
  t.not(client.node, 3, 'its welcome is still on the way, and predates the login');
  await clock.advance(2_000);
  t.equal(client.node, 3);
  t.equal(client.user, 'ann');
  t.notOk(kinds().includes('session-lost'));
  t.equal((await within(clock, 100, client.send('bob', 'hi'))).kind, 'receipt');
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

t.test('client: delivers messages once and in order while the connection breaks repeatedly', async (t) => {
  const { clock, cluster, got } = await loggedIn();
  const expected: string[] = [];
  for (let round = 0; round < 12; round++) {
    for (let i = 0; i < 5; i++) {
      expected.push(`${round}.${i}`);
      cluster.post('bob', 'ann', `${round}.${i}`);
    }
    await clock.advance(round % 3);
    cluster.breakUser('ann');
    await clock.advance(round * 7);
  }
  await clock.advance(1_000);
  t.strictSame(got, expected);
});

t.test('client: a repeated push is dropped by conversation and sequence', async (t) => {
  const { clock, cluster, got } = await loggedIn();
  cluster.post('bob', 'ann', 'one');
  await clock.advance(5);
  cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0] });
  await clock.advance(5);
  t.strictSame(got, ['one']);
});

t.test(
  'client: drops a push that follows a gap, and requests delivery again from before the gap',
  async (t) => {
    const { clock, cluster, got, kinds } = await loggedIn();
    cluster.post('bob', 'ann', 'one');
    await clock.advance(5);
    cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0], sequence: 3, index: 13, text: 'three' });
    cluster.post('bob', 'ann', 'two');
    cluster.post('bob', 'ann', 'three');
    await clock.advance(50);
    t.strictSame(got, ['one', 'two', 'three']);
    cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0], sequence: 9, index: 99, text: 'nine' });
    await clock.advance(50);
    cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0], sequence: 9, index: 99, text: 'nine' });
    await clock.advance(50);
    t.strictSame(got, ['one', 'two', 'three', 'nine'], 'a permanent gap does not block later messages');
    t.notOk(kinds().includes('down'));
  },
);

t.test(
  'client: a message is acknowledged only after its handler is done, and acknowledgements are coalesced',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const releases: (() => void)[] = [];
    const seen: string[] = [];
    client.onMessage((message: MessageEntry) => {
      seen.push(message.text);
      return new Promise((resolve) => releases.push(resolve));
    });
    cluster.post('bob', 'ann', 'one');
    cluster.post('bob', 'ann', 'two');
    await clock.advance(500);
    t.strictSame(seen, ['one'], 'the next message waits');
    t.equal(cluster.acknowledged.get('ann'), undefined);
    releases.shift()?.();
    await clock.advance(500);
    t.strictSame(seen, ['one', 'two']);
    t.equal(cluster.acknowledged.get('ann'), cluster.messages[0]?.index);
    releases.shift()?.();
    await clock.advance(500);
    t.equal(client.cursor, cluster.messages[1]?.index);
    client.onMessage(() => undefined);
    const before = cluster.heard.filter(({ request }) => request.op === 'ack').length;
    for (let i = 0; i < 50; i++) {
      cluster.post('bob', 'ann', `${i}`);
      await clock.advance(2);
    }
    await clock.advance(200);
    const acks = cluster.heard.filter(({ request }) => request.op === 'ack').length - before;
    t.ok(acks <= 2, `${acks} acknowledgements for 50 messages in 100 ms`);
    t.equal(cluster.acknowledged.get('ann'), cluster.messages.at(-1)?.index);
  },
);

t.test('client: a slow handler receives all messages, even more than the client can queue', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const seen: string[] = [];
  let release: (() => void) | null = null;
  client.onMessage(({ text }) => {
    seen.push(text);
    if (seen.length > 1) return undefined;
    return new Promise((resolve) => {
      release = resolve;
    });
  });
  const total = maxQueuedEvents + 500;
  for (let i = 0; i < total; i++) cluster.post('bob', 'ann', `${i}`);
  await clock.advance(50);
  t.equal(seen.length, 1);
  (release as (() => void) | null)?.();
  await clock.advance(2_000);
  t.strictSame(
    seen,
    Array.from({ length: total }, (_, i) => `${i}`),
  );
});

t.test(
  'client: acknowledges nothing without a handler, and delivers all messages to one that is set later',
  async (t) => {
    const { clock, cluster, client, got } = await loggedIn();
    client.onMessage(null);
    const total = maxQueuedEvents + 10;
    for (let i = 0; i < total; i++) cluster.post('bob', 'ann', `${i}`);
    await clock.advance(500);
    t.equal(cluster.acknowledged.get('ann'), undefined);
    t.strictSame(got, []);
    client.onMessage(({ text }) => {
      got.push(text);
    });
    await clock.advance(500);
    t.strictSame(
      got,
      Array.from({ length: total }, (_, i) => `${i}`),
    );
    t.equal(cluster.acknowledged.get('ann'), cluster.messages.at(-1)?.index);
  },
);

t.test('client: pending messages have been handled when caughtUp is fulfilled', async (t) => {
  const { clock, cluster, client, got } = world();
  cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  cluster.post('bob', 'ann', 'one');
  cluster.post('bob', 'ann', 'two');
  await within(
    clock,
    100,
    client.login('ann', 'pw').then(() => client.caughtUp()),
  );
  t.strictSame(got, ['one', 'two']);
});

t.test('client: logout ends the session and the next login begins another one', async (t) => {
  const { clock, cluster, client, kinds } = await loggedIn();
  const first = client.session.id;
  const [out, back] = await within(clock, 200, Promise.all([client.logout(), client.login('bob', 'pw')]));
  t.equal(out.kind, 'receipt');
  t.match(back, { kind: 'receipt', value: { user: 'bob' } });
  t.not(client.session.id, first);
  t.equal(client.user, 'bob');
  t.notOk(kinds().includes('down'));
  t.notOk(kinds().includes('session-lost'));
  t.equal(cluster.sessions.size, 2);
});

t.test(
  'client: a logout or deletion whose reply was lost gets its original reply from the next node',
  async (t) => {
    for (const op of ['logout', 'delete'] as const) {
      const { clock, cluster, client, kinds } = await loggedIn();
      cluster.losesReplies = 1;
      const ending: Promise<Reply> = op === 'logout' ? client.logout() : client.deleteAccount('ann');
      await clock.advance(2);
      cluster.kill(1);
      cluster.setLeader(2);
      t.equal((await within(clock, 100, ending)).kind, 'receipt', op);
      t.notOk(kinds().includes('session-lost'));
      t.equal(client.user, null);
    }
  },
);

t.test(
  'client: when a session expires, unanswered changes are unknown and a new login is required',
  async (t) => {
    const { clock, cluster, client, statuses } = await loggedIn();
    cluster.losesReplies = 1;
    const lost = client.send('bob', 'one');
    await clock.advance(3);
    cluster.forgetSessions();
    const [one, two] = await within(clock, 100, Promise.all([lost, client.send('bob', 'two')]));
    t.match(one, { kind: 'unknown' });
    t.match(two, { kind: 'unknown' });
    t.match(
      statuses.find(({ kind }) => kind === 'session-lost'),
      { reason: 'expired' },
    );
    t.equal(client.user, null);
    t.match(await within(clock, 100, client.send('bob', 'three')), {
      kind: 'rejection',
      code: 'AUTH_REQUIRED',
    });
    t.equal((await within(clock, 100, client.login('ann', 'pw'))).kind, 'receipt');
  },
);

t.test('client: a message before any login is rejected, and a login works afterwards', async (t) => {
  const { clock, cluster, client } = world();
  await within(clock, 100, client.register('ann', 'pw'));
  cluster.forgetSessions();
  t.match(await within(clock, 100, client.send('ann', 'x')), { kind: 'rejection', code: 'AUTH_REQUIRED' });
  t.match(await within(clock, 100, client.login('ann', 'pw')), { kind: 'receipt' });
});

t.test('client: an expired session without a login is replaced without a report', async (t) => {
  const { clock, cluster, client, kinds } = world();
  await within(clock, 100, client.register('ann', 'pw'));
  cluster.forgetSessions();
  t.match(await within(clock, 100, client.login('ann', 'pw')), { kind: 'receipt' });
  t.notOk(kinds().includes('session-lost'));
});

t.test(
  'client: reports a session that was ended elsewhere, and does not count a connection failure',
  async (t) => {
    const { clock, cluster, client, statuses, kinds } = await loggedIn();
    for (const session of cluster.sessions.values()) {
      cluster.tellUser('ann', { ev: 'closing', code: 'SESSION_ENDED', text: 'deleted' });
      session.ended = true;
    }
    await clock.advance(50);
    t.match(
      statuses.find(({ kind }) => kind === 'session-lost'),
      { reason: 'ended' },
    );
    t.notOk(kinds().includes('down'));
    t.equal(client.user, null);
  },
);

t.test(
  'client: learns that it deleted its account, although the end of the session arrives first',
  async (t) => {
    const { clock, cluster, client, kinds } = await loggedIn();
    cluster.losesReplies = 1;
    const deleted = client.deleteAccount('ann');
    cluster.tellUser('ann', { ev: 'closing', code: 'SESSION_ENDED', text: 'deleted' });
    await clock.advance(10);
    cluster.kill(1);
    cluster.setLeader(2);
    t.match(await within(clock, 1_000, deleted), { kind: 'receipt' });
    t.notOk(kinds().includes('session-lost'));
  },
);

t.test('client: a restarted program resumes its session, its request numbers and its cursor', async (t) => {
  const first = await loggedIn();
  const { cluster, clock } = first;
  await within(clock, 100, first.client.send('bob', 'one'));
  cluster.post('bob', 'ann', 'seen');
  await clock.advance(300);
  const { session, cursor } = first.client;
  await first.client.close();
  cluster.post('bob', 'ann', 'missed');
  const got: string[] = [];
  const second = new Client({
    nodes: cluster.addresses,
    clock,
    random: seededRandom(1),
    dialer: cluster,
    secrets: countingSecrets(),
    session,
    after: cursor,
  });
  second.onMessage(({ text }) => {
    got.push(text);
  });
  const outcome = await within(clock, 100, second.send('bob', 'two'));
  await clock.advance(50);
  t.equal(outcome.kind, 'receipt');
  t.equal(second.user, 'ann');
  t.strictSame(got, ['missed', 'two']);
});

t.test(
  'client: a restarted program gets a new session if its earlier process uses the old one first',
  async (t) => {
    const secrets = countingSecrets();
    const { clock, cluster, client } = world({ secrets });
    await clock.advance(100);
    const { session } = client;
    const random = seededRandom(8);
    const next = new Client({ nodes: cluster.addresses, clock, dialer: cluster, secrets, session, random });
    const told: string[] = [];
    next.onStatus(({ kind }) => told.push(kind));
    await clock.advance(100);
    t.match(await within(clock, 100, client.register('kim', 'pw')), { kind: 'receipt' });
    const again = await within(clock, 500, next.register('kim', 'other'));
    t.match(again, { kind: 'rejection', code: 'NAME_TAKEN' }, 'the receipt belongs to the earlier process');
    t.match(await within(clock, 500, next.register('lee', 'pw')), { kind: 'receipt' });
    t.ok(cluster.accounts.has('lee'));
    t.match(await within(clock, 500, next.login('lee', 'pw')), { kind: 'receipt' });
    t.equal(next.user, 'lee');
    t.not(next.session.id, session.id);
    t.notOk(told.includes('session-lost'), 'no user was logged in to the old session');
  },
);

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

/** Injects a random fault, from which the nodes recover within 1.4 seconds. */
function injectFault(cluster: FakeCluster, clock: VirtualClock, random: Random): void {
  const victim = 1 + random.below(3);
  const other = 1 + ((victim + random.below(2)) % 3);
  const restMs = 20 + random.below(1_200);
  switch (random.below(7)) {
    case 0:
      cluster.kill(victim);
      clock.after(random.below(60), () => cluster.setLeader(other));
      clock.after(restMs, () => cluster.restart(victim));
      return;
    case 1:
      cluster.freeze(victim);
      clock.after(random.below(300), () => cluster.setLeader(other));
      clock.after(restMs, () => cluster.thaw(victim));
      return;
    case 2:
      cluster.setLeader(other);
      cluster.stop(victim);
      clock.after(restMs + 100, () => cluster.restart(victim));
      return;
    case 3:
      cluster.setLeader(null);
      clock.after(restMs, () => cluster.setLeader(other));
      return;
    case 4:
      cluster.losesReplies = 1 + random.below(5);
      cluster.breakUser('ann');
      return;
    case 5:
      cluster.refusals.push('unknown', 'BUSY', 'UNAVAILABLE', 'TOO_MANY_IN_FLIGHT');
      return;
    case 6:
      cluster.setLeader(other);
      return;
  }
}

t.test(
  'client: executes each send once and delivers each message once despite 100 random faults',
  async (t) => {
    for (let seed = 1; seed <= 10; seed++) {
      const random = seededRandom(seed);
      const { clock, cluster, client, got } = await loggedIn({ random });
      const replies: Reply[] = [];
      const texts: string[] = [];
      for (let round = 0; round < 10; round++) {
        injectFault(cluster, clock, random);
        for (let step = 0; step < 12; step++) {
          texts.push(`${round}.${step}`);
          void client.send('bob', `${round}.${step}`).then((reply) => replies.push(reply));
          if (random.below(3) === 0) cluster.post('bob', 'ann', 'from bob');
          await clock.advance(random.below(40));
        }
        await clock.advance(1_500);
      }
      await clock.advance(10_000);
      t.equal(receipts(replies), texts.length, `seed ${seed}: every send ended as a receipt`);
      const sent = cluster.messages.filter(({ from }) => from === 'ann').map(({ text }) => text);
      t.strictSame([...sent].sort(), [...texts].sort(), `seed ${seed}: each was executed once`);
      t.strictSame(
        got,
        cluster.messages.map(({ text }) => text),
        `seed ${seed}: delivered once, in log order`,
      );
      await client.close();
      await clock.advance(10_000);
      t.equal(clock.timers, 0);
    }
  },
);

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

t.test('client: a restarted program repeats numbered requests, and each is executed once', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const numbers: number[] = [];
  cluster.losesReplies = 2;
  const trace = { numbered: (number: number) => numbers.push(number) };
  void client.request({ op: 'send', to: 'bob', text: 'one' }, trace);
  void client.request({ op: 'send', to: 'bob', text: 'two' }, trace);
  await clock.advance(5);
  t.same(numbers, [2, 3], 'reported when the requests are sent');
  t.equal(cluster.messages.length, 2);
  const again = await restartClient({ clock, cluster, client });
  const repeated = [
    again.request({ op: 'send', to: 'bob', text: 'one' }, { number: 2 }),
    again.request({ op: 'send', to: 'bob', text: 'two' }, { number: 3 }),
    again.send('bob', 'three'),
  ];
  const replies = await within(clock, 500, Promise.all(repeated));
  t.equal(receipts(replies), 3);
  t.same(
    cluster.messages.map(({ text }) => text),
    ['one', 'two', 'three'],
  );
  t.ok(Number(changesHeard(cluster, 'send').at(-1)?.n) > 4, 'a new request gets a higher number');
  await again.close();
});

t.test(
  'client: late requests of an earlier process do not collide with the numbers of new requests',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const { session } = client;
    const again = await restartClient({ clock, cluster, client });
    await within(clock, 500, again.users());
    // Requests delayed in a node, which the welcome did not include in `highest`.
    const state = cluster.sessions.get(session.id);
    t.ok(state);
    for (let n = 2; n <= 1_100; n++) state?.answers.set(n, { body: `edit ${n}`, outcome: {} });
    const first = await within(clock, 500, again.send('bob', 'one'));
    t.match(first, { kind: 'receipt' });
    t.match(await within(clock, 500, again.send('bob', 'two')), { kind: 'receipt' });
    const [one, two] = changesHeard(cluster, 'send');
    t.equal(one?.low, one?.n, '`low` tells the cluster that no earlier request awaits an answer');
    t.equal(two?.n, Number(one?.n) + 1);
    await again.close();
  },
);
