/** Logins, the end of a session, and programs that restart. */
import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { Client } from '../../src/client/client.ts';
import type { Reply } from '../../src/protocol/requests.ts';
import { countingSecrets } from './fake-cluster.ts';
import { changesHeard, clientOf, loggedIn, receipts, restartClient, within, world } from './world.ts';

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
  const second = clientOf(clock, cluster, { random: seededRandom(1), session, after: cursor });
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
