/** Administrators lock people out and let them in again, on every protocol and node. */
import { createHash, randomBytes } from 'node:crypto';
import t, { type Test } from 'tap';
import { OperatorClient } from '../../../src/cli/cluster/operator-client.ts';
import { httpCaller } from '../../../src/client/http-caller.ts';
import { startNodes, type TestNode, testOperatorKey, until } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';
import { call, textOf } from '../api/support/http-caller.ts';

const { cluster, nodes, stop } = await startNodes(2);
t.teardown(stop);
const [one, two] = nodes as [TestNode, TestNode];
const operator = new OperatorClient([{ host: '127.0.0.1', port: one.httpPort }], testOperatorKey, httpCaller);
const administer = (path: string, body: unknown) => operator.ask({ method: 'POST', path, body });
const hashOf = (code: string): string => createHash('sha256').update(code).digest('hex');

async function register(...users: readonly string[]): Promise<void> {
  const client = await NativeClient.greet(one.httpPort, newSession());
  for (const user of users) await client.change({ op: 'register', user, password: 'pw' });
  client.close();
}

/** The first line that logs in, and the reply that says it did. */
const dialects = {
  pipe: ['2|kim|pw', /welcome back kim/],
  slash: ['/login kim pw', /^SUCCESS/],
  words: ['login kim pw', /^log in successfully/],
  messenger: ['LOG|kim|pw', /^0\|OK/],
} as const;

/** How many of the ways in are open. */
async function waysIn(node: TestNode, token: string): Promise<Readonly<Record<string, boolean>>> {
  const native = await NativeClient.greet(node.httpPort, newSession());
  const byPassword = await native.change({ op: 'login', user: 'kim', password: 'pw' });
  native.close();
  const bot = await NativeClient.greet(node.httpPort, newSession());
  const byToken = await bot.change({ op: 'enter-token', token });
  bot.close();
  const http = await call(node, 'POST', '/sessions', { user: 'kim', password: 'pw' });
  const account = await call(node, 'GET', '/account', undefined, { token });
  const lines: Record<string, boolean> = {};
  for (const [dialect, [line, welcome]] of Object.entries(dialects)) {
    const client = await LineClient.open(node.chatPort);
    client.send(line);
    lines[dialect] = welcome.test(await client.next());
    client.close();
  }
  return {
    ...lines,
    native: byPassword.ok === true,
    http: http.status === 201,
    nativeToken: byToken.ok === true,
    httpToken: account.status === 200,
  };
}

async function newToken(user: NativeClient): Promise<string> {
  const token = `cvt_${randomBytes(32).toString('hex')}`;
  await user.change({ op: 'create-token', name: token.slice(-8), scopes: 'read send', hash: hashOf(token) });
  return token;
}

function allAre(t: Test, ways: Readonly<Record<string, boolean>>, expected: boolean, except = /^$/): void {
  for (const [way, isOpen] of Object.entries(ways))
    t.equal(isOpen, except.test(way) ? !expected : expected, way);
}

t.test('access: a disabled account is out on every protocol and node once the answer is there', async (t) => {
  await register('kim');
  const native = await NativeClient.greet(two.httpPort, newSession());
  await native.change({ op: 'login', user: 'kim', password: 'pw' });
  const token = await newToken(native);
  const bot = await NativeClient.greet(one.httpPort, newSession());
  await bot.change({ op: 'enter-token', token });
  const line = await LineClient.open(two.chatPort);
  await line.exchange('2|kim|pw');
  const login = await call(one, 'POST', '/sessions', { user: 'kim', password: 'pw' });
  const made = await call(
    one,
    'POST',
    '/hooks',
    { to: 'kim', name: 'CI' },
    { token: textOf(login, 'token') },
  );
  allAre(t, await waysIn(one, token), true);

  t.match(await administer('/admin/access', { user: 'kim', disabled: true }), {
    kind: 'done',
    value: { name: 'kim', disabled: true },
  });
  for (const node of nodes) allAre(t, await waysIn(node, token), false);
  await Promise.all([native.closed(), bot.closed()]);
  await until(() => line.isClosed);
  t.match(await call(two, 'GET', '/account', undefined, { token: textOf(login, 'token') }), { status: 401 });
  const hook = `/hooks/${made.body?.id}`;
  t.not((await call(two, 'POST', hook, { text: 'x' }, { token: textOf(made, 'secret') })).status, 201);
  t.match(await administer('/admin/access', { user: 'kim', disabled: true }), { kind: 'done' }, 'again');

  await administer('/admin/access', { user: 'kim', disabled: false });
  for (const node of nodes) allAre(t, await waysIn(node, token), true, /Token$/);
});

t.test('access: the reply says that the account is disabled only after the right password', async (t) => {
  await register('lou');
  await administer('/admin/access', { user: 'lou', disabled: true });
  const client = await NativeClient.greet(two.httpPort, newSession());
  t.match(await client.change({ op: 'login', user: 'lou', password: 'pw' }), { code: 'ACCOUNT_DISABLED' });
  t.match(await client.change({ op: 'login', user: 'lou', password: 'no' }), { code: 'BAD_CREDENTIALS' });
  client.close();
});

t.test('access: an account of the registry dialect is locked out and let in again', async (t) => {
  const clients = await Promise.all(nodes.map((node) => LineClient.open(node.chatPort)));
  const [client] = clients as [LineClient];
  t.same(await client.exchange('REGISTER_GROUP chess 127.0.0.1 5555'), ['SUCCESS']);
  const [secret = ''] = await client.exchange('NEW_USER');
  const name = [...one.engine.machine.accounts()].find(({ kind }) => kind === 'bearer')?.name;
  const join = () => Promise.all(clients.map((each) => each.exchange(`JOIN_GROUP ${secret} chess`)));
  t.same(await join(), [['SUCCESS'], ['SUCCESS']]);
  await administer('/admin/access', { user: name, disabled: true });
  t.same(await join(), [['FAILED'], ['FAILED']]);
  await administer('/admin/access', { user: name, disabled: false });
  t.same(await join(), [['SUCCESS'], ['SUCCESS']]);
  for (const each of clients) each.close();
});

t.test('password reset: a code sets a new password once, and ends what was logged in', async (t) => {
  await register('max');
  const old = await NativeClient.greet(one.httpPort, newSession());
  await old.change({ op: 'login', user: 'max', password: 'pw' });
  await administer('/admin/allow-reset', { user: 'max', codeHash: hashOf('first'), lifetimeMs: 60_000 });
  await administer('/admin/allow-reset', { user: 'max', codeHash: hashOf('code-1'), lifetimeMs: 60_000 });
  const use = (node: TestNode, code: string, password: string) =>
    call(node, 'POST', '/password-resets/use', { code, password });
  t.match(await use(two, 'first', 'x'), { status: 403, body: { code: 'CODE_INVALID' } }, 'was replaced');
  t.match(await use(two, 'code-1', 'new'), { status: 200, body: { user: 'max' } });
  await old.closed();
  t.match(await use(one, 'code-1', 'newer'), { status: 403 }, 'a code works once');
  const client = await NativeClient.greet(one.httpPort, newSession());
  t.match(await client.change({ op: 'login', user: 'max', password: 'pw' }), { ok: false });
  t.match(await client.change({ op: 'login', user: 'max', password: 'new' }), { ok: true });
  client.close();
  t.notOk(
    cluster.log.some(({ command }) => Buffer.from(command).includes('code-1')),
    'the code is not in the replicated log',
  );
});

t.test('password reset: a retry over another node gets the first answer', async (t) => {
  await register('nia');
  await administer('/admin/allow-reset', { user: 'nia', codeHash: hashOf('code-2'), lifetimeMs: 60_000 });
  const credentials = newSession();
  const request = { op: 'reset-password', code: 'code-2', password: 'new' };
  for (const node of nodes) {
    const client = await NativeClient.greet(node.httpPort, credentials);
    t.match(await client.change(request), { ok: true, value: { op: 'reset-password', user: 'nia' } });
    client.close();
  }
});

t.test('password reset: an administrator gets a code over HTTP, others do not', async (t) => {
  await register('ola', 'pia');
  const login = async (user: string): Promise<string> =>
    textOf(await call(one, 'POST', '/sessions', { user, password: 'pw' }), 'token');
  const [token, other] = [await login('ola'), await login('pia')];
  await administer('/admin/role', { user: 'ola', administrator: true });
  t.match(await call(one, 'POST', '/password-resets', { user: 'pia' }, { token: other }), { status: 403 });
  const made = await call(two, 'POST', '/password-resets', { user: 'pia' }, { token });
  t.match(made, { status: 201, body: { user: 'pia', lifetimeMs: 86_400_000 } });
  const body = { code: textOf(made, 'code'), password: 'new' };
  t.match(await call(one, 'POST', '/password-resets/use', body), { status: 200 });
  const [last] = one.engine.machine.actions().slice(-1);
  t.match(last, { action: 'reset password', subject: 'pia', outcome: 'done' });
});

t.test('account: an administrator logs somebody out, and deletes the account; messages stay', async (t) => {
  const ria = await NativeClient.join(one.httpPort, 'ria');
  const sam = await NativeClient.join(one.httpPort, 'sam');
  await sam.change({ op: 'send', to: 'ria', text: 'still here' });
  await administer('/admin/end-sessions', { user: 'sam' });
  await sam.closed();
  const again = await NativeClient.greet(two.httpPort, newSession());
  t.match(await again.change({ op: 'login', user: 'sam', password: 'pw' }), { ok: true });
  t.match(await administer('/admin/remove-account', { user: 'sam' }), {
    kind: 'done',
    value: { name: 'sam' },
  });
  await again.closed();
  t.match(await administer('/admin/remove-account', { user: 'sam' }), {
    kind: 'refused',
    code: 'UNKNOWN_USER',
  });
  const { value } = await ria.query({ op: 'conversations' });
  const [conversation] = (value as { conversations: { conversation: string }[] }).conversations;
  const history = await ria.query({ op: 'history', with: conversation?.conversation ?? '', limit: 5 });
  t.match(history, { value: { messages: [{ text: 'still here' }] } });
  ria.close();
});

t.test('groups: owners and administrators add people, others do not', async (t) => {
  const [uma, vic, wes] = await Promise.all(
    ['uma', 'vic', 'wes'].map((name) => NativeClient.join(one.httpPort, name)),
  );
  if (uma === undefined || vic === undefined || wes === undefined) throw new Error('three people');
  await uma.change({ op: 'create-group', group: 'crew', password: 'secret' });
  t.match(await vic.change({ op: 'add-member', group: 'crew', user: 'wes' }), { code: 'NOT_A_MEMBER' });
  t.match(await uma.change({ op: 'add-member', group: 'crew', user: 'vic' }), { ok: true });
  t.match(await vic.next(({ ev }) => ev === 'group'), { group: 'crew' }, 'the new member is told');
  t.match(await vic.change({ op: 'add-member', group: 'crew', user: 'wes' }), { code: 'DENIED' });
  await administer('/admin/role', { user: 'wes', administrator: true });
  t.match(await wes.change({ op: 'add-member', group: 'crew', user: 'wes' }), { ok: true });
  t.match(await uma.change({ op: 'add-member', group: 'crew', user: 'wes' }), { code: 'ALREADY_MEMBER' });
  t.match(await administer('/admin/group-members', { group: 'crew', user: 'kim' }), {
    kind: 'done',
    value: { group: 'crew', name: 'kim' },
  });
  for (const client of [uma, vic, wes]) client.close();
});

t.test('accounts: the list says who was last here, after a node has stopped as well', async (t) => {
  const { nodes: own, stop: stopOwn } = await startNodes(2);
  const [first] = own as [TestNode, TestNode];
  const zoe = await NativeClient.join(first.httpPort, 'zoe');
  const id = first.engine.machine.accountByName('zoe')?.id ?? 0;
  t.equal(first.engine.machine.lastSeenMs(id), null);
  const beforeMs = Date.now();
  zoe.close();
  await stopOwn();
  const seenMs = first.engine.machine.lastSeenMs(id) ?? 0;
  t.ok(seenMs >= beforeMs && seenMs <= Date.now(), `${seenMs}`);
});
