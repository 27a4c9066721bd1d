/** People sign in with an identity provider, on any node, beside passwords. */
import { createServer } from 'node:http';
import t, { type Test } from 'tap';
import { parseConfig } from '../../../src/base/config.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { OperatorClient } from '../../../src/cli/cluster/operator-client.ts';
import { httpCaller } from '../../../src/client/http-caller.ts';
import { IdentityProvider } from '../../../src/gateway/api/sign-in/identity-provider.ts';
import { personOf } from '../../../src/gateway/api/sign-in/person.ts';
import { startNodes, type TestNode, tellAddresses, testOperatorKey, until } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';
import { call, textOf } from './support/http-caller.ts';
import { Browser, client, listenOnLoopback, TestIdentityProvider } from './support/identity-provider.ts';

const provider = await TestIdentityProvider.listen();
/** Accepts connections and never answers. */
const hanging = createServer(() => undefined);
const hangingIssuer = await listenOnLoopback(hanging);
const gone = createServer();
const goneIssuer = await listenOnLoopback(gone);
gone.close();

const shared = { name: 'Work', issuer: provider.issuer, clientId: client.id, clientSecret: client.secret };
const { signIn } = parseConfig(
  JSON.stringify({
    nodes: [{ id: 1, host: '127.0.0.1', peerPort: 1, chatPort: 2, httpPort: 3 }],
    signIn: [
      { id: 'work', ...shared },
      { id: 'staff', ...shared, scopes: ['email', 'profile', 'groups'], administrators: ['ops'] },
      { id: 'known', ...shared, register: false },
      { id: 'gone', ...shared, issuer: goneIssuer },
      { id: 'hanging', ...shared, issuer: hangingIssuer },
    ],
  }),
);
let aheadMs = 0;
const clock = { ...systemClock, wallMs: () => systemClock.wallMs() + aheadMs };
const { nodes, stop } = await startNodes(2, { signIn }, { clock });
tellAddresses(nodes);
t.teardown(async () => {
  hanging.close();
  hanging.closeAllConnections();
  provider.stop();
  await stop();
});
const [one, two] = nodes as [TestNode, TestNode];
const originOf = ({ httpPort }: TestNode): string => `http://127.0.0.1:${httpPort}`;
provider.start(
  nodes.flatMap((node) => signIn.map(({ id }) => `${originOf(node)}/api/v1/sign-in/${id}/callback`)),
);
const operator = new OperatorClient([{ host: '127.0.0.1', port: one.httpPort }], testOperatorKey, httpCaller);

const isUnderWay = (address: string): boolean => new URL(address).pathname !== '/';

/** Returns the address of the page that the browser ends on, and whose session its cookie has. */
async function signInAs(person: string | null, node: TestNode, id = 'work', browser = new Browser()) {
  provider.person = person;
  const end = await browser.visit(`${originOf(node)}/api/v1/sign-in/${id}`, isUnderWay);
  const cookie = browser.cookieFor(originOf(node));
  const { body } = await call(node, 'GET', '/sessions/current', undefined, { cookie });
  const csrfToken = typeof body?.csrfToken === 'string' ? body.csrfToken : '';
  return { page: end.slice(originOf(node).length), user: body?.user, cookie, csrfToken };
}

async function register(user: string, email: string): Promise<void> {
  const made = await call(one, 'POST', '/accounts', { user, password: 'pw', email });
  if (made.status !== 201) throw new Error(`${made.status}`);
}

async function hasPassword(user: string): Promise<boolean> {
  return (await call(two, 'POST', '/sessions', { user, password: 'pw' })).status === 201;
}

t.test('sign-in: the login page gets the providers, without their secrets', async (t) => {
  const { status, body } = await call(one, 'GET', '/sign-in');
  t.equal(status, 200);
  t.strictSame(body, { providers: signIn.map(({ id }) => ({ id, name: 'Work' })) });
});

t.test('sign-in: the first one makes an account, later ones find it, on any node', async (t) => {
  provider.people.set('u1', {
    preferred_username: 'zoë.smith@example.org',
    name: 'Zoë Smith',
    email: 'zoe@example.org',
    email_verified: true,
  });
  t.match(await signInAs('u1', one), { page: '/', user: 'zoesmith' });
  provider.people.set('u1', { preferred_username: 'renamed' });
  t.match(await signInAs('u1', two), { page: '/', user: 'zoesmith' });
  const account = one.engine.machine.accountByName('zoesmith');
  t.match(account, { displayName: 'Zoë Smith', email: 'zoe@example.org', passwordHash: '' });
  t.equal(one.engine.machine.accountByName('renamed'), undefined);
});

t.test('sign-in: a verified address links an account and ends its password', async (t) => {
  await register('kim', 'kim@example.org');
  t.ok(await hasPassword('kim'));
  provider.people.set('u2', { email: 'kim@example.org', email_verified: true });
  t.match(await signInAs('u2', two), { page: '/', user: 'kim' });
  t.notOk(await hasPassword('kim'));
});

t.test(
  'sign-in: a signed-in person cannot take the address of a colleague who has yet to come',
  async (t) => {
    provider.people.set('early', { email: 'eve@example.org', email_verified: true });
    provider.people.set('late', { email: 'boss@example.org', email_verified: true });
    const { cookie, csrfToken } = await signInAs('early', one);
    const setEmail = async (email: string | null) =>
      (await call(one, 'PATCH', '/account', { email }, { cookie, csrfToken })).status;
    t.equal(await setEmail('Eve@example.org'), 200, 'her own');
    t.equal(await setEmail(null), 200);
    t.equal(await setEmail('boss@example.org'), 403);
    t.match(await signInAs('late', two), { user: 'boss' });
  },
);

t.test('sign-in: an address that is not verified links nothing', async (t) => {
  await register('lee', 'lee@example.org');
  for (const [subject, verified] of [
    ['u3', { email_verified: false }],
    ['u4', {}],
    ['u5', { email_verified: 'true' }],
  ] as const) {
    provider.people.set(subject, { preferred_username: 'lee', email: 'lee@example.org', ...verified });
    const { user } = await signInAs(subject, one);
    t.match(user, /^lee\d$/);
  }
  t.ok(await hasPassword('lee'));
});

t.test('sign-in: the ID token verifies an address that the user info confirms with a text', async (t) => {
  const idToken = { iss: 'i', sub: 's', email: 'kim@example.org', email_verified: true };
  const emailWith = (email: string, verified: unknown) =>
    personOf(idToken, { email, email_verified: verified }, { groupsClaim: 'groups' }).email;
  t.equal(emailWith('kim@example.org', 'true'), 'kim@example.org');
  t.equal(emailWith('kim@example.org', 'false'), undefined);
  t.equal(emailWith('boss@example.org', 'true'), undefined);
});

t.test('sign-in: groups give the role of an administrator and take it', async (t) => {
  const isAdministrator = (): boolean => {
    const { machine } = one.engine;
    return machine.isAdministrator(machine.accountByName('max')?.id ?? 0);
  };
  const max = { preferred_username: 'max' };
  provider.people.set('u6', { ...max, groups: ['dev', 'ops'] });
  t.match(await signInAs('u6', one, 'staff'), { user: 'max' });
  t.ok(isAdministrator());
  provider.people.set('u6', { ...max, groups: ['dev'] });
  await signInAs('u6', two, 'work');
  t.ok(isAdministrator(), 'a provider without `administrators` leaves the role as it is');
  await signInAs('u6', two, 'staff');
  t.notOk(isAdministrator());
});

t.test('sign-in: whoever may not is told why', async (t) => {
  provider.people.set('u7', { preferred_username: 'nia' });
  t.match(
    await signInAs(null, one),
    { page: '/#sign-in=denied', user: undefined },
    'refused at the provider',
  );
  t.match(await signInAs('u7', one, 'known'), { page: '/#sign-in=denied' }, 'new people get no account');
  t.match(await signInAs('u7', one), { user: 'nia' });
  t.match(await signInAs('u7', two, 'known'), { page: '/', user: 'nia' }, 'an account exists');
  const path = '/admin/access';
  await operator.ask({ method: 'POST', path, body: { user: 'nia', disabled: true } });
  t.match(await signInAs('u7', two), { page: '/#sign-in=disabled', user: undefined });
  t.match(await signInAs('u7', one, 'nobody'), { page: '/#sign-in=provider' }, 'an unknown provider');
});

t.test('sign-in: a forged, foreign or late return is refused', async (t) => {
  provider.people.set('u8', { preferred_username: 'ola' });
  provider.person = 'u8';
  const isBeforeReturn = (address: string): boolean => !new URL(address).pathname.endsWith('/callback');
  /** The end of a sign-in after `change`, which gets the address of the return. */
  const finish = async (change: (browser: Browser, address: URL) => void): Promise<string> => {
    const browser = new Browser();
    const returned = await browser.visit(`${originOf(one)}/api/v1/sign-in/work`, isBeforeReturn);
    const address = new URL(returned);
    change(browser, address);
    const end = await browser.visit(address.href, isUnderWay);
    aheadMs = 0;
    return end.slice(originOf(one).length);
  };
  const expired = '/#sign-in=expired';
  t.equal(await finish((_browser, { searchParams }) => searchParams.set('state', 'other')), expired);
  t.equal(await finish((browser) => browser.cookiesOf(originOf(one)).clear()), expired, 'no cookie');
  const forge = (browser: Browser): void => {
    const cookies = browser.cookiesOf(originOf(one));
    for (const [name, value] of cookies) cookies.set(name, `${value.slice(0, -4)}AAAA`);
  };
  t.equal(await finish(forge), expired, 'a changed cookie');
  const wait = (): void => {
    aheadMs = 11 * 60_000;
  };
  t.equal(await finish(wait), expired, 'after eleven minutes');
  t.equal(await finish((_browser, { searchParams }) => searchParams.set('code', 'x')), expired);
  t.equal(one.engine.machine.accountByName('ola'), undefined);
  t.equal(await finish(() => undefined), '/', 'unchanged it works');
});

t.test('sign-in: the provider leads back only to a known address', async (t) => {
  const asked = `http://localhost:${one.httpPort}/api/v1/sign-in/work`;
  const next = await new Browser().step(asked);
  const redirect = new URL(next ?? '').searchParams.get('redirect_uri');
  t.equal(redirect, `http://localhost:${one.httpPort}/api/v1/sign-in/work/callback`);
  const { members } = one.engine.status();
  one.engine.setMembers([]);
  t.teardown(() => one.engine.setMembers(members));
  t.match(await new Browser().step(asked), /#sign-in=provider$/);
});

t.test('sign-in: without the provider passwords still work, and nobody waits for it', async (t) => {
  await register('pia', 'pia@example.org');
  t.match(await signInAs('u1', one, 'gone'), { page: '/#sign-in=provider' });
  const waiting = signInAs('u1', one, 'hanging');
  t.ok(await hasPassword('pia'));
  t.match(await waiting, { page: '/#sign-in=provider' });
});

t.test('sign-in: finds the way in which the provider accepts the secret, and keeps it', async (t) => {
  provider.people.set('way', { preferred_username: 'wanda' });
  for (const secretIn of ['header', 'body'] as const) {
    provider.secretIn = secretIn;
    for (const requests of [2, 1]) {
      provider.tokenRequests = 0;
      t.match(await signInAs('way', one), { page: '/', user: 'wanda' }, secretIn);
      t.equal(provider.tokenRequests, requests);
    }
  }
});

t.test('sign-in: the cause of a failure says what the provider answered', async (t) => {
  const [work] = signIn;
  if (work === undefined) throw new Error('no provider');
  const callback = `${originOf(one)}/api/v1/sign-in/work/callback`;
  const causeWith = async (change: object, returned = (address: string) => address): Promise<string> => {
    const asked = new IdentityProvider({ ...work, ...change }, clock);
    try {
      const { address, checks } = await asked.begin(callback);
      const end = await new Browser().visit(address, (next) => !next.startsWith(callback));
      return (await asked.finish(new URL(returned(end)), checks)).name;
    } catch (error) {
      return String(error);
    }
  };
  provider.person = 'u1';
  const wrongSecret = await causeWith({ clientSecret: 'mistyped' });
  t.match(
    wrongSecret,
    /refuses "clientId" or its secret.*\/token answered 401: invalid_client.*; then .*not this way/,
  );
  t.notMatch(wrongSecret, 'mistyped');
  t.match(
    await causeWith({ issuer: `${provider.issuer}/x` }),
    '/x/.well-known/openid-configuration answered 404',
  );
  t.match(await causeWith({ issuer: `${provider.issuer}/?x` }), `calls itself ${provider.issuer}`);
  const refused = (address: string) => `${address}&error=invalid_scope&error_description=no%0Agroups`;
  t.match(await causeWith({}, refused), /: invalid_scope: no groups$/);
});

async function createToken(t: Test, person: string, scopes: readonly string[]) {
  const { cookie, csrfToken, user } = await signInAs(person, one);
  const made = await call(one, 'POST', '/tokens', { name: scopes.join(), scopes }, { cookie, csrfToken });
  t.equal(made.status, 201);
  const revoke = () => call(one, 'DELETE', `/tokens/${made.body?.id}`, undefined, { cookie, csrfToken });
  return { user: String(user), token: textOf(made, 'token'), revoke };
}

t.test('access tokens: line clients log in with one as the password, until it is revoked', async (t) => {
  provider.people.set('u9', { preferred_username: 'ria' });
  await register('sam', 'sam@example.org');
  const { user, token, revoke } = await createToken(t, 'u9', ['read', 'send']);
  const line = await LineClient.open(two.chatPort);
  t.match(await line.ask(`2|sam|${token}`), /Incorrect/, 'not for another account');
  t.match(await line.ask(`2|${user}|${token}`), /welcome back ria/);
  t.match(await line.ask('d|sam|hello'), /sam/);
  const native = await NativeClient.greet(one.httpPort, newSession());
  await native.change({ op: 'login', user: 'sam', password: 'pw' });
  await native.change({ op: 'send', to: user, text: 'hi' });
  t.equal(await line.next(), '[sam] hi');
  t.equal((await revoke()).status, 204);
  await until(() => line.isClosed);
  const again = await LineClient.open(one.chatPort);
  t.match(await again.ask(`2|${user}|${token}`), /Incorrect/);
  const { token: sender } = await createToken(t, 'u9', ['send']);
  t.notMatch(await again.ask(`2|${user}|${sender}`), /welcome/, 'a line connection reads');
  native.close();
  again.close();
});

t.test('access tokens: a session logs in with one, and a retry gets the first answer', async (t) => {
  provider.people.set('u10', { preferred_username: 'tom' });
  const { user, token, revoke } = await createToken(t, 'u10', ['read', 'send']);
  const credentials = newSession();
  const request = { op: 'login', user, password: token };
  for (const node of nodes) {
    const native = await NativeClient.greet(node.httpPort, credentials);
    t.match(await native.change(request), { ok: true, value: { op: 'login', user } });
    native.close();
  }
  const native = await NativeClient.greet(two.httpPort, newSession());
  await native.change(request);
  t.match(await native.change({ op: 'create-group', group: 'x' }), { code: 'SCOPE_MISSING' });
  await revoke();
  await native.closed();
  const late = await NativeClient.greet(two.httpPort, newSession());
  t.match(await late.change(request), { code: 'BAD_CREDENTIALS' });
  late.close();
});
