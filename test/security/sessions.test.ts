/** Sessions. README.md lists these tests by requirement. */
import { createHash } from 'node:crypto';
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { systemSecrets } from '../../src/client/ws-dialer.ts';
import { said, sessionId, textTo, World } from '../chat/support/world.ts';
import { startNodes, until } from '../harness/gateway.ts';
import { NativeClient, newSession } from '../harness/native-client.ts';

const { cluster, nodes, stop } = await startNodes(3);
t.teardown(stop);
const [one, two, three] = nodes;
if (one === undefined || two === undefined || three === undefined) throw new Error('three nodes');

t.test(
  'sessions: a token has 256 random bits, is stored as SHA-256 only, and is never in a URL',
  async (t) => {
    const secrets = Array.from({ length: 200 }, () => systemSecrets.hex(32));
    t.equal(new Set(secrets).size, 200);
    t.ok(secrets.every((secret) => /^[0-9a-f]{64}$/.test(secret)));
    const credentials = newSession();
    await NativeClient.join(one.httpPort, 'token', credentials);
    const hash = createHash('sha256').update(credentials.secret).digest('hex');
    t.equal(two.engine.machine.session(credentials.session)?.secretHash, hash);
    t.notOk(cluster.log.some(({ command }) => Buffer.from(command).includes(credentials.secret)));
    // The only URL that a client opens; the token is in the first frame.
    for (const path of [`/ws?secret=${credentials.secret}`, `/ws?session=${credentials.session}`]) {
      const client = await NativeClient.open(one.httpPort, {}, path);
      client.send({ op: 'users', q: 1 });
      t.match(
        await client.next((frame) => frame.ev === 'closing'),
        { code: 'BAD_REQUEST' },
        'a token in the URL creates no session',
      );
    }
  },
);

t.test('sessions: a login creates a new token and ends the one sent with it', async (t) => {
  const old = newSession();
  const first = await NativeClient.join(one.httpPort, 'rotate', old);
  t.match(await first.change({ op: 'login', user: 'rotate', password: 'pw' }), { code: 'ALREADY_LOGGED_IN' });
  const current = newSession();
  const second = await NativeClient.greet(two.httpPort, current);
  const login = { op: 'login', user: 'rotate', password: 'pw', previous: old.session };
  t.match(await second.change({ ...login, previousSecret: old.secret }), { ok: true });
  t.equal((await first.closed()).reason, 'SESSION_ENDED');
  const resumed = await NativeClient.greet(three.httpPort, old);
  t.match(await resumed.next((frame) => frame.ev === 'welcome'), { user: null });
  t.match(await resumed.change({ op: 'login', user: 'rotate', password: 'pw' }), { code: 'SESSION_EXPIRED' });
  t.match(await second.change({ op: 'send', to: 'rotate', text: 'x' }), { ok: true });

  const stranger = await NativeClient.greet(two.httpPort, newSession());
  await stranger.change({ op: 'register', user: 'stranger', password: 'pw' });
  const theft = { op: 'login', user: 'stranger', password: 'pw', previous: current.session };
  t.match(await stranger.change({ ...theft, previousSecret: newSession().secret }), { ok: true });
  const sent = await second.change({ op: 'send', to: 'rotate', text: 'y' });
  t.match(sent, { ok: true }, 'a wrong secret does not end a session');
});

t.test('sessions: logout, password change and deletion invalidate the old token on every node', async (t) => {
  const ends = {
    leaver: { op: 'logout' },
    changer: { op: 'change-password', current: 'pw', password: 'new' },
    deleted: { op: 'delete', user: 'deleted' },
  };
  for (const [user, end] of Object.entries(ends)) {
    const token = newSession();
    const client = await NativeClient.join(one.httpPort, user, token);
    const witness = await NativeClient.greet(two.httpPort, token);
    const other = await NativeClient.greet(three.httpPort, newSession());
    await other.change({ op: 'login', user, password: 'pw' });
    // Node 2 applies nothing until the test says so: it must ask the leader before it answers.
    two.engine.isHeld = true;
    const ended = user === 'changer' ? other : client;
    t.match(await ended.change(end), { ok: true }, user);
    const late = await NativeClient.greet(two.httpPort, token);
    t.match(await late.next((frame) => frame.ev === 'welcome'), { user: null }, `${user}: not resumed`);
    t.match(await late.query({ op: 'profile' }), { code: 'AUTH_REQUIRED' }, user);
    late.send({ op: 'send', to: 'token', text: 'x', n: 9, low: 9 });
    two.engine.isHeld = false;
    t.match(await late.next((frame) => frame.n === 9), { code: 'SESSION_EXPIRED' }, user);
    t.equal((await witness.closed()).reason, 'SESSION_ENDED', `${user}: the live connection`);
  }
});

t.test('sessions: a node without a majority serves no session', async (t) => {
  const token = newSession();
  const client = await NativeClient.join(one.httpPort, 'alone', token);
  cluster.hasMajority = false;
  t.match(await client.change({ op: 'send', to: 'alone', text: 'x' }), { code: 'UNAVAILABLE' });
  for (const query of [
    { op: 'profile' },
    { op: 'users' },
    { op: 'search', pattern: 'a' },
    { op: 'history', with: 'alone', limit: 1 },
  ]) {
    t.match(await client.query(query), { ok: false, code: 'UNAVAILABLE' }, query.op);
  }
  const late = await NativeClient.open(two.httpPort);
  late.send({ op: 'hello', v: 1, ...token });
  t.match(await late.next((frame) => frame.ev === 'closing'), { code: 'UNAVAILABLE' });
  cluster.hasMajority = true;
  t.match(await client.query({ op: 'profile' }), { ok: true });
});

t.test('sessions: idle and absolute expiry use cluster time and end open connections', async (t) => {
  const token = newSession();
  const client = await NativeClient.join(one.httpPort, 'expires', token);
  cluster.aheadMs += limits.sessionIdleMs + 120_000;
  const other = await NativeClient.join(two.httpPort, 'unrelated');
  t.equal((await client.closed()).reason, 'SESSION_ENDED');
  const late = await NativeClient.greet(three.httpPort, token);
  t.match(await late.next((frame) => frame.ev === 'welcome'), { user: null });
  t.match(await late.change({ op: 'logout' }), { code: 'SESSION_EXPIRED' });
  await until(() => three.engine.index === cluster.log.length);
  t.match(await other.query({ op: 'profile' }), { ok: true });
});

t.test(
  'sessions: a session in daily use ends 90 days after its login, also on a restored node',
  async (t) => {
    const day = 24 * 3_600_000;
    const [steady, restored] = [new World(), new World()];
    for (const world of [steady, restored]) {
      const account = world.register('ann');
      world.numbered(1, 1, { kind: 'login', account, credential: 1 });
      world.numbered(2, 1, { kind: 'register', name: 'bob', passwordHash: 'h' });
      for (let at = 1; at < 90; at++) {
        world.clusterMs = at * day;
        t.equal(said(world.numbered(1, at + 1, textTo('ann', 'x'), at + 1)), 'sent');
        if (at === 45) world.numbered(3, 1, { kind: 'login', account, credential: 1 });
        if (world === restored && at % 30 === 0) await world.reload();
      }
      world.clusterMs = 90 * day;
      const { events, result } = world.numbered(1, 91, textTo('ann', 'x'), 91);
      t.same(events, [{ kind: 'session-ended', session: sessionId(1) }]);
      t.match(result, { code: 'SESSION_EXPIRED' });
      t.equal(world.machine.session(sessionId(1)), undefined);
    }
    t.equal(restored.machine.digest(), steady.machine.digest());
  },
);

t.test(
  'sessions: the retry of a refused login with an earlier session is refused with the same answer',
  async (t) => {
    const old = newSession();
    await NativeClient.join(one.httpPort, 'again', old);
    const fresh = newSession();
    const login = {
      op: 'login',
      user: 'again',
      previous: old.session,
      previousSecret: old.secret,
      n: 1,
      low: 1,
    };
    for (const node of [one, two]) {
      const client = await NativeClient.greet(node.httpPort, fresh);
      client.send({ ...login, password: 'wrong' });
      t.match(await client.next((frame) => frame.n === 1), { ok: false, code: 'BAD_CREDENTIALS' });
      client.close();
    }
    t.match(three.engine.machine.session(old.session), { account: /./ }, 'the earlier session continues');
  },
);

t.test('sessions: repeating the login of an ended session gives no access', async (t) => {
  const owner = await NativeClient.join(one.httpPort, 'revoked');
  const stolen = newSession();
  const login = { op: 'login', user: 'revoked', password: 'pw' };
  t.match(await (await NativeClient.greet(two.httpPort, stolen)).change(login), { ok: true });
  t.match(await owner.change({ op: 'change-password', current: 'pw', password: 'new' }), { ok: true });
  const again = await NativeClient.greet(two.httpPort, stolen);
  t.match(await again.change(login), { code: 'SESSION_EXPIRED' });
  t.match(await again.query({ op: 'conversations' }), { code: 'AUTH_REQUIRED' });
});

t.test('sessions: the scopes of a token hold on a connection that was opened before its login', async (t) => {
  const owner = await NativeClient.join(one.httpPort, 'scoped');
  const token = `cvt_${systemSecrets.hex(32)}`;
  const hash = createHash('sha256').update(token).digest('hex');
  await owner.change({ op: 'create-token', name: 'bot', hash, scopes: 'send' });
  const session = newSession();
  const first = await NativeClient.greet(one.httpPort, session);
  const second = await NativeClient.greet(two.httpPort, session);
  const changeOnSecond = (n: number, request: object) => {
    second.send({ ...request, n, low: 1 });
    return second.next((frame) => frame.n === n);
  };
  const entries = cluster.log.length;
  t.match(await changeOnSecond(2, { op: 'delete', user: 'scoped' }), { code: 'SESSION_EXPIRED' });
  t.notOk(
    cluster.log.slice(entries).some(({ command }) => Buffer.from(command).includes('scoped')),
    'nothing is proposed that the login could overtake',
  );
  t.match(await first.change({ op: 'enter-token', token }), { ok: true });
  t.match(await changeOnSecond(3, { op: 'send', to: 'scoped', text: 'hi' }), { ok: true });
  t.match(await changeOnSecond(4, { op: 'create-group', group: 'mine' }), { code: 'SCOPE_MISSING' });
  t.match(await changeOnSecond(5, { op: 'delete', user: 'scoped' }), { code: 'SCOPE_MISSING' });
});

t.test('sessions: a change that is refused before the login does not use up its number', async (t) => {
  const client = await NativeClient.greet(one.httpPort, newSession());
  await client.change({ op: 'register', user: 'hasty', password: 'pw' });
  t.match(await client.change({ op: 'send', to: 'hasty', text: 'hi' }), { n: 2, code: 'AUTH_REQUIRED' });
  client.send({ op: 'login', user: 'hasty', password: 'pw', n: 2, low: 2 });
  t.match(await client.next((frame) => frame.n === 2 && frame.code !== 'AUTH_REQUIRED'), { ok: true });
});
