/** Tests logins, logouts and lost sessions of the web session, against an in-memory cluster with a virtual clock. */
import t from 'tap';
import type { App } from '../../../src/web/session/app.ts';
import type { FakeCluster } from '../../client/fake-cluster.ts';
import { Browser, messageTexts, outboxStates } from './fake-browser.ts';

t.test(
  'app: replaces an ended session through the browser login, and otherwise asks for a login',
  async (t) => {
    const browser = new Browser();
    const app = await browser.loggedIn();
    await browser.clock.advance(100_000);
    const derived = browser.offerSession();
    endSessions(browser.cluster, derived.id);
    app.sendText({ to: 'bob' }, 'over the edge');
    await browser.clock.advance(2_000);
    t.equal(app.store.state.phase, 'chat');
    t.equal(app.client.session.id, derived.id);
    app.sendText({ to: 'bob' }, 'on it');
    await browser.clock.advance(500);
    t.equal(browser.cluster.messages.at(-1)?.text, 'on it');

    await browser.clock.advance(100_000);
    browser.loginResult = () => ({ kind: 'logged-out' });
    endSessions(browser.cluster, '');
    app.sendText({ to: 'bob' }, 'too late');
    await browser.clock.advance(2_000);
    t.equal(app.store.state.phase, 'login');
    t.equal(app.store.state.loginReason, 'session-lost');
    t.notOk(browser.tab.all.has('session'));
  },
);

t.test('app: a duplicated tab gets its own session', async (t) => {
  const browser = new Browser();
  const first = await browser.loggedIn();
  browser.offerSession();
  browser.isClaimed = true;
  const copy = browser.load();
  await browser.clock.advance(500);
  t.equal(copy.store.state.phase, 'chat');
  t.not(copy.client.session.id, first.client.session.id);
});

t.test('app: a tab also claims the session that replaces an ended one', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  const first = app.client.session.id;
  await browser.clock.advance(60_000);
  const derived = browser.offerSession();
  browser.cluster.sessions.delete(first);
  void app.client.send('bob', 'finds the session gone');
  await browser.clock.advance(1_000);
  t.same(browser.claims, [first, derived.id]);
});

t.test('app: logout also ends a session that is not derived from the cookie', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  const { id } = app.client.session;
  browser.logoutResult = 'ended';
  void app.logout();
  await browser.clock.advance(1_000);
  t.equal(browser.cluster.sessions.get(id)?.ended, true);
});

t.test('app: a login completes a pending logout', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  browser.logoutResult = 'unreachable';
  void app.logout();
  await browser.clock.advance(1_000);
  browser.logoutResult = 'ended';
  browser.offerSession();
  await app.login('ann', 'pw');
  t.same(browser.logouts, ['unreachable', 'ended']);
});

t.test('app: logout removes all data except the settings from the browser', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  app.settings.setDraft('bob', 'half a thought');
  app.settings.choose({ language: 'de' });
  browser.loginResult = () => ({ kind: 'logged-out' });
  void app.logout();
  await browser.clock.advance(1_000);
  t.equal(app.store.state.phase, 'login');
  t.same([...browser.tab.all.keys()], []);
  t.same([...browser.storage.all.keys()], ['settings']);
});

t.test(
  'app: after a logout without a reachable node, the cookie does not log the user in again',
  async (t) => {
    const browser = new Browser();
    const app = await browser.loggedIn();
    browser.logoutResult = 'unreachable';
    void app.logout();
    await browser.clock.advance(1_000);
    browser.unload();
    const derived = { id: 'd'.repeat(32), secret: 'e'.repeat(64) };
    browser.loginResult = () => ({ kind: 'logged-in', user: 'ann', session: derived });
    const reloaded = browser.load();
    await browser.clock.advance(1_000);
    t.equal(reloaded.store.state.phase, 'login', 'the node is still unreachable');
    browser.unload();
    browser.logoutResult = 'ended';
    browser.loginResult = () => ({ kind: 'logged-out' });
    browser.load();
    await browser.clock.advance(1_000);
    t.same([...browser.storage.all.keys()], [], 'the browser login has ended, and no logout is pending');
  },
);

t.test('app: without a browser login, the tab logs in with its own session', async (t) => {
  const browser = new Browser();
  const app = browser.load();
  await browser.clock.advance(50);
  void app.login('ann', 'pw');
  await browser.clock.advance(500);
  t.match(app.store.state, { phase: 'chat', me: 'ann' });
});

function endSessions(cluster: FakeCluster, except: string): void {
  for (const [id, session] of cluster.sessions) if (id !== except) session.ended = true;
}

t.test('app: a new session shows the edits that no session has received', async (t) => {
  const browser = new Browser();
  const { cluster, clock } = browser;
  const app = await browser.loggedIn();
  cluster.post('bob', 'ann', 'before');
  await clock.advance(100_000);
  void app.chat.reader.open('bob');
  Object.assign(cluster.messages[0] ?? {}, { text: 'edited' });
  const derived = browser.offerSession();
  endSessions(cluster, derived.id);
  app.sendText({ to: 'bob' }, 'notices the end');
  await clock.advance(2_000);
  t.same(messageTexts(app), ['edited']);
});

t.test('app: a page that opens on a busy node asks again before it shows the login', async (t) => {
  const browser = new Browser();
  browser.loginResult = () => ({ kind: 'refused', code: 'BUSY', text: '' });
  const { store } = browser.load();
  await browser.clock.advance(1_500);
  t.equal(store.state.phase, 'starting');
  await browser.clock.advance(1_000);
  t.equal(store.state.phase, 'login');
});

/** The session has ended, and the page cannot get a new one yet. */
async function duringRenewal(browser: Browser): Promise<App> {
  const app = await browser.loggedIn();
  await browser.clock.advance(100_000);
  endSessions(browser.cluster, '');
  void app.client.send('bob', 'notices the end');
  await browser.clock.advance(500);
  return app;
}

t.test('app: sends what is written while its session is replaced, even without storage', async (t) => {
  const browser = new Browser();
  const { clock, tab } = browser;
  const app = await duringRenewal(browser);
  tab.set = () => undefined;
  t.ok(app.sendText({ to: 'bob' }, 'meanwhile'));
  t.notOk(app.isIdle);
  const { id } = browser.offerSession();
  while (app.client.session.id !== id) await clock.advance(1);
  app.sendText({ to: 'bob' }, 'before the welcome');
  await clock.advance(2_000);
  t.same(messageTexts(app), ['meanwhile', 'before the welcome']);
  t.ok(app.isIdle);
});

t.test('app: the next user does not get the outbox of a lost session', async (t) => {
  const browser = new Browser();
  const app = await duringRenewal(browser);
  t.ok(app.sendText({ to: 'bob' }, 'from ann'));
  await browser.clock.advance(3_000);
  void app.login('bob', 'pw');
  await browser.clock.advance(1_000);
  t.match(app.store.state, { phase: 'chat', me: 'bob' });
  t.same([outboxStates(app), browser.cluster.messages], [[], []]);
});

for (const [what, meanwhile, me] of [
  ['enters the chat afterwards', () => undefined, 'ann'],
  ['keeps the user who logs in meanwhile', (app: App) => app.login('bob', 'pw'), 'bob'],
  [
    'respects a logout in another tab',
    (_: App, { storage }: Browser) => storage.set('logout-due', 'yes'),
    null,
  ],
] as const) {
  t.test(`app: a page that opens during an outage ${what}`, async (t) => {
    const browser = new Browser();
    browser.loginResult = () => ({ kind: 'unreachable' });
    const app = browser.load();
    await browser.clock.advance(60_000);
    t.equal(app.store.state.phase, 'login');
    void meanwhile(app, browser);
    await browser.clock.advance(0);
    browser.offerSession();
    await browser.clock.advance(11_000);
    t.match(app.store.state, me === null ? { phase: 'login' } : { phase: 'chat', me });
  });
}

t.test('app: asks for the identity providers until the node answers, or the form is gone', async (t) => {
  const browser = new Browser();
  const app = browser.load();
  const work = { id: 'work', name: 'Example Inc.' };
  let asked = 0;
  browser.providers = () => (++asked < 5 ? null : [work]);
  const found = app.signInProviders(() => true);
  await browser.clock.advance(60_000);
  t.same([await found, asked], [[work], 5]);

  asked = 0;
  const abandoned = app.signInProviders(() => asked < 2);
  await browser.clock.advance(60_000);
  t.same([await abandoned, asked], [[], 2]);
});
