import { createHash } from 'node:crypto';
import t from 'tap';
import { CodedError } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import { isUuid } from '../../../src/chat/names/uuid.ts';
import { ConnectionContext } from '../../../src/gateway/connections/context.ts';
import type { Reply } from '../../../src/protocol/requests.ts';
import { createEdge } from '../../harness/edge.ts';
import { FakeCluster } from '../../harness/fake-engine.ts';
import { startNodes, until } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const { nodes, stop } = await startNodes(3);
t.teardown(stop);
const [first, second, third] = nodes;
if (first === undefined || second === undefined || third === undefined)
  throw new Error('expected three nodes');

t.test(
  'account: registers with a profile, logs in by e-mail and shows the profile to its owner',
  async (t) => {
    const client = await NativeClient.greet(first.httpPort, newSession());
    const profile = { displayName: 'Ann Bé', email: 'ann@example.org' };
    t.match(await client.change({ op: 'register', user: 'ann', password: 'pw', ...profile }), { ok: true });
    t.match(await client.query({ op: 'profile' }), { ok: false, code: 'AUTH_REQUIRED' });
    const other = await NativeClient.greet(second.httpPort, newSession());
    t.match(await other.change({ op: 'login', user: 'ANN@example.org', password: 'pw' }), {
      ok: true,
      value: { user: 'ann' },
    });
    const shown = await other.query({ op: 'profile' });
    t.match(shown, { ok: true, value: { op: 'profile', user: 'ann', ...profile } });
    t.ok(isUuid(String((shown.value as Record<string, unknown>).uuid)));
    t.match(await other.change({ op: 'set-profile', email: null }), { ok: true });
    t.match(await other.query({ op: 'profile' }), { value: { email: null, displayName: 'Ann Bé' } });
    t.match(await other.change({ op: 'set-profile', email: 'no' }), { ok: false, code: 'BAD_EMAIL' });
    const refused = await NativeClient.greet(first.httpPort, newSession());
    const taken = { op: 'register', user: 'bob', password: 'pw', displayName: 'a\u001b' };
    t.match(await refused.change(taken), { ok: false, code: 'BAD_DISPLAY_NAME' });
  },
);

t.test(
  'password: a change needs the current password and ends all other sessions on every node',
  async (t) => {
    const ann = await NativeClient.join(first.httpPort, 'cleo');
    const elsewhere = await NativeClient.greet(second.httpPort, newSession());
    await elsewhere.change({ op: 'login', user: 'cleo', password: 'pw' });
    const line = await LineClient.open(third.chatPort);
    await line.exchange('2|cleo|pw');

    for (const current of [{}, { current: '' }, { current: 'wrong' }]) {
      t.match(await ann.change({ op: 'change-password', ...current, password: 'new' }), {
        ok: false,
        code: 'DENIED',
      });
    }
    t.match(await ann.change({ op: 'change-password', current: 'pw', password: 'new' }), { ok: true });
    t.equal((await elsewhere.closed()).reason, 'SESSION_ENDED');
    t.equal(await line.rest(), '', 'the line connection ends');
    t.match(await ann.change({ op: 'send', to: 'cleo', text: 'still here' }), { ok: true });
    const again = await NativeClient.greet(second.httpPort, newSession());
    t.match(await again.change({ op: 'login', user: 'cleo', password: 'pw' }), { code: 'BAD_CREDENTIALS' });
    t.match(await again.change({ op: 'login', user: 'cleo', password: 'new' }), { ok: true });
  },
);

t.test(
  'password: a repeated change whose reply was lost gets its answer and takes effect once',
  async (t) => {
    const credentials = newSession();
    const ann = await NativeClient.join(first.httpPort, 'dora', credentials);
    const change = { op: 'change-password', current: 'pw', password: 'new', n: 3, low: 3 };
    ann.send(change);
    await until(() => second.engine.machine.accountByName('dora')?.credential === 2);
    ann.close();
    const resumed = await NativeClient.greet(second.httpPort, credentials);
    resumed.send(change);
    t.match(await resumed.next((frame) => frame.n === 3), { ok: true });
    t.equal(second.engine.machine.accountByName('dora')?.credential, 2, 'the password changed only once');
  },
);

function outcomeOf(reply: Reply): string {
  return reply.kind === 'rejection' ? reply.code : reply.kind;
}

t.test(
  'guest: logs in without a password, cannot take a registered name, and is deleted on leaving',
  async (t) => {
    const cluster = new FakeCluster();
    const { service } = await createEdge(cluster, 1);
    const other = await createEdge(cluster, 2);
    const line = () => new ConnectionContext(null, '192.0.2.1');
    await service.execute(line(), { op: 'register', user: 'ann', password: 'pw' }, null);
    t.equal(outcomeOf(await service.accounts.enterGuest(line(), 'Ann')), 'NAME_TAKEN');
    const guest = line();
    t.match(await service.accounts.enterGuest(guest, 'visitor'), {
      kind: 'receipt',
      value: { op: 'login', user: 'visitor' },
    });
    t.equal(outcomeOf(await service.accounts.enterGuest(guest, 'second')), 'ALREADY_LOGGED_IN');
    t.equal(outcomeOf(await service.execute(guest, { op: 'send', to: 'ann', text: 'hi' }, null)), 'receipt');
    for (const password of ['', 'x']) {
      const login = { op: 'login', user: 'visitor', password } as const;
      t.equal(outcomeOf(await other.service.execute(line(), login, null)), 'BAD_CREDENTIALS');
    }
    await service.accounts.leaveGuest(guest);
    await other.service.barrier();
    t.equal(cluster.nodes.get(2)?.machine.accountByName('visitor'), undefined);
  },
);

t.test('guest: a connection that closes during the login leaves no account behind', async (t) => {
  const cluster = new FakeCluster();
  const { service } = await createEdge(cluster, 1);
  const guest = new ConnectionContext(null, null);
  const entering = service.accounts.enterGuest(guest, 'visitor');
  await service.accounts.leaveGuest(guest);
  await entering;
  t.equal(cluster.nodes.get(1)?.machine.accountByName('visitor'), undefined);
});

t.test('guest: a name becomes free when its lease expires by cluster time', async (t) => {
  const cluster = new FakeCluster();
  const { service } = await createEdge(cluster, 1);
  const other = await createEdge(cluster, 2);
  const line = () => new ConnectionContext(null, null);
  await service.accounts.enterGuest(line(), 'visitor');
  const register = { op: 'register', user: 'visitor', password: 'pw' } as const;
  t.equal(outcomeOf(await other.service.execute(line(), register, null)), 'NAME_TAKEN');
  cluster.aheadMs += limits.guestLeaseMs;
  t.equal(outcomeOf(await other.service.execute(line(), register, null)), 'receipt');
});

t.test('guest: can log in again on the same connection after leaving', async (t) => {
  const cluster = new FakeCluster();
  const { service } = await createEdge(cluster, 1);
  const context = new ConnectionContext(null, null);
  for (const name of ['first', 'second', 'first']) {
    t.equal(outcomeOf(await service.accounts.enterGuest(context, name)), 'receipt', name);
    t.equal(context.identity?.name, name);
    await service.accounts.leaveGuest(context);
    t.equal(context.identity, null);
    t.equal(cluster.nodes.get(1)?.machine.accountByName(name), undefined);
  }
});

t.test('guest: the node renews the lease of a connected guest until it stops', async (t) => {
  const cluster = new FakeCluster();
  const clock = new VirtualClock();
  const edge = await createEdge(cluster, 1, clock);
  await edge.service.accounts.enterGuest(new ConnectionContext(null, null), 'visitor');
  const before = cluster.log.length;
  await clock.advance(limits.guestLeaseMs / 2);
  await until(() => cluster.log.length > before);
  await clock.advance(limits.guestLeaseMs / 2);
  await until(() => cluster.log.length > before + 1);
  edge.stop();
  const renewed = cluster.log.length;
  await clock.advance(limits.guestLeaseMs);
  t.equal(cluster.log.length, renewed, 'a node that stopped renews nothing');
});

t.test('guest: the lease is renewed only while a connection of the session is open', async (t) => {
  const cluster = new FakeCluster();
  const clock = new VirtualClock();
  const edge = await createEdge(cluster, 1, clock);
  const { accounts } = edge.service;
  const first = new ConnectionContext(null, null);
  await accounts.enterGuest(first, 'visitor');
  const guest = first.identity?.account ?? 0;
  accounts.hold(guest);
  accounts.release(guest);
  const before = cluster.log.length;
  await clock.advance(limits.guestLeaseMs / 2);
  await until(() => cluster.log.length > before);
  accounts.release(guest);
  const renewed = cluster.log.length;
  await clock.advance(limits.guestLeaseMs);
  t.equal(cluster.log.length, renewed, 'no connection is open');
  accounts.hold(guest);
  await clock.advance(limits.guestLeaseMs / 2);
  await until(() => cluster.log.length > renewed);
  edge.stop();
});

t.test('bearer: with registration by invitation, a new account needs and uses up a code', async (t) => {
  const cluster = new FakeCluster();
  const edge = await createEdge(cluster, 1, new VirtualClock(), { registration: 'invitation' });
  const { accounts, administration } = edge.service;
  const stranger = new ConnectionContext(null, null);
  t.match(await accounts.newBearer(stranger), { code: 'DENIED' });
  await administration.invite(createHash('sha256').update('code').digest('hex'), 1, 60_000);
  stranger.invitation = 'code';
  t.match(await accounts.newBearer(stranger), { kind: 'bearer' });
  t.match(await accounts.newBearer(stranger), { code: 'INVITATION_INVALID' });
});

t.test('bearer: a secret is not stored in plain text and logs in on any node', async (t) => {
  const cluster = new FakeCluster();
  const { service } = await createEdge(cluster, 1);
  const other = await createEdge(cluster, 2);
  const bearer = await service.accounts.newBearer(new ConnectionContext(null, null));
  if (bearer.kind !== 'bearer') throw new Error(bearer.text);
  t.ok(isUuid(bearer.secret));
  t.match(bearer.name, /^user-[0-9a-f]{8}$/);
  const context = new ConnectionContext(null, null);
  t.match(await other.service.accounts.loginBearer(context, bearer.secret), { value: { user: bearer.name } });
  t.equal(context.identity?.name, bearer.name);
  const stranger = bearer.secret.replace(/^./, (digit) => (digit === '0' ? '1' : '0'));
  t.equal(outcomeOf(await service.accounts.loginBearer(context, stranger)), 'BAD_CREDENTIALS');
  const login = { op: 'login', user: bearer.name, password: bearer.secret } as const;
  t.equal(
    outcomeOf(await service.execute(new ConnectionContext(null, null), login, null)),
    'BAD_CREDENTIALS',
  );
  t.notOk(cluster.log.some(({ command }) => Buffer.from(command).includes(bearer.secret)));
});

t.test('registration: an attempt that a busy node refuses does not count for its address', async (t) => {
  const limited = await startNodes(1, {
    limits: { registrationsPerAddress: 1, halfLineMs: 300_000, silentMs: 300_000 },
  });
  t.teardown(limited.stop);
  const [node] = limited.nodes;
  if (node === undefined) throw new Error('expected a node');
  const register = async (user: string) => (await LineClient.open(node.chatPort)).ask(`1|${user}|pw`);
  const { restore } = t.capture(node.hasher, 'hash', () => Promise.reject(new CodedError('BUSY')));
  t.match(await register('ann'), /BUSY/);
  restore();
  t.match(await register('ann'), /^New account/);
  t.match(await register('bob'), /RATE_LIMITED/);
});
