/** Tests the web session against an in-memory cluster with a virtual clock: reloads, lost sessions, failover. */
import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { systemDigest } from '../../../src/client/http-caller.ts';
import type { Dialer, Socket } from '../../../src/client/ports.ts';
import { App } from '../../../src/web/session/app.ts';
import type { BrowserLogin, KeyValueStore, LoginResult } from '../../../src/web/session/ports.ts';
import { countingSecrets, FakeCluster } from '../../client/fake-cluster.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';

function memoryStore(): KeyValueStore & { readonly all: Map<string, string> } {
  const all = new Map<string, string>();
  return {
    all,
    get: (name) => all.get(name) ?? null,
    set: (name, value) => void (value === null ? all.delete(name) : all.set(name, value)),
    names: (prefix) => [...all.keys()].filter((name) => name.startsWith(prefix)),
  };
}

/** A browser with one tab, in which the page can be reloaded. */
class Browser {
  readonly clock = new VirtualClock();
  readonly cluster = new FakeCluster(this.clock);
  readonly tab = memoryStore();
  readonly storage = memoryStore();
  readonly secrets = countingSecrets();
  readonly notices: string[] = [];
  /** Answers requests for the browser login, as the node that served the page does. */
  loginResult: () => LoginResult = () => ({ kind: 'logged-out' });
  providers: () => Awaited<ReturnType<BrowserLogin['providers']>> = () => [];
  isClaimed = false;
  readonly claims: string[] = [];
  /** Result of logging the browser out. */
  logoutResult: Awaited<ReturnType<BrowserLogin['logOut']>> = 'logged-out';
  readonly logouts: string[] = [];
  #sockets: Socket[] = [];
  /** Counts page loads; an unloaded page cannot open connections. */
  #page = 0;

  constructor() {
    this.cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  }

  load(): App {
    const page = this.#page;
    const dialer: Dialer = {
      dial: (address, listener) => {
        if (page !== this.#page) return { send: () => undefined, close: () => undefined };
        const socket = this.cluster.dial(address, listener);
        this.#sockets.push(socket);
        return socket;
      },
    };
    return App.open(
      {
        nodes: this.cluster.addresses,
        clock: this.clock,
        random: seededRandom(3),
        dialer,
        secrets: this.secrets,
        digest: systemDigest,
        browserLogin: this.#browserLogin(),
        tab: this.tab,
        browser: this.storage,
        claim: async (session) => {
          this.claims.push(session);
          return !this.isClaimed;
        },
        push: { subscribe: async () => null, unsubscribe: async () => null },
        notifications: {
          show: ({ title, text }) => this.notices.push(`${title}: ${text}`),
          close: () => undefined,
        },
      },
      { schedule: (action) => action() },
    );
  }

  /** Closes the page without a logout. */
  unload(): void {
    for (const socket of this.#sockets) socket.close();
    this.#sockets = [];
    this.#page++;
  }

  async loggedIn(): Promise<App> {
    const app = this.load();
    await this.clock.advance(50);
    this.loginResult = () => ({ kind: 'unreachable' });
    void app.login('ann', 'pw');
    await this.clock.advance(500);
    return app;
  }

  /** From now on the browser is logged in as ann, and derives this session. */
  offerSession() {
    const session = { id: 'd'.repeat(32), secret: 'e'.repeat(64) };
    this.cluster.sessions.set(session.id, { user: 'ann', ended: false, highest: 0, answers: new Map() });
    this.loginResult = () => ({ kind: 'logged-in', user: 'ann', session });
    return session;
  }

  #browserLogin(): BrowserLogin {
    const answer = async (): Promise<LoginResult> => this.loginResult();
    return {
      register: answer,
      logIn: answer,
      resume: answer,
      logOut: async () => {
        this.logouts.push(this.logoutResult);
        return this.logoutResult;
      },
      providers: async () => this.providers(),
    };
  }
}

function messageTexts(app: App): string[] {
  return [...app.store.state.conversations.values()].flatMap(({ window }) =>
    window.messages.map(({ text }) => text),
  );
}

function outboxStates(app: App): string[] {
  return app.store.state.outbox.map(({ state }) => state.kind);
}

t.test('app: messages written during an outage keep their order, whenever it ends', async (t) => {
  const texts = ['one', 'two', 'three', 'four'];
  for (const restMs of [0, 1_500, 3_000, 6_500]) {
    const browser = new Browser();
    const { cluster, clock } = browser;
    const app = await browser.loggedIn();
    cluster.setLeader(null);
    for (const text of texts) {
      app.sendText({ to: 'bob' }, text);
      await clock.advance(1_200);
    }
    await clock.advance(restMs);
    cluster.setLeader(1);
    await clock.advance(2_000);
    t.same(
      cluster.messages.map(({ text }) => text),
      texts,
    );
  }
});

t.test('app: a message is repeated under its first address, although that was renamed', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  browser.cluster.losesReplies = 1;
  app.sendText({ to: 'bob' }, 'one');
  await browser.clock.advance(3);
  app.chat.sender.followRenames(new Map([['bob', 'renamed']]));
  browser.unload();
  browser.load();
  await browser.clock.advance(500);
  const addresses = browser.cluster.heard.flatMap(({ request }) => Object(request).to ?? []);
  t.same(addresses, ['bob', 'bob']);
});

t.test('app: messages in flight during a reload of the page are sent once, in order', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  t.equal(app.store.state.phase, 'chat');
  browser.cluster.losesReplies = 1;
  app.sendText({ to: 'bob' }, 'one');
  app.sendText({ to: 'bob' }, 'two');
  await browser.clock.advance(3);
  t.equal(browser.cluster.messages.length, 1, 'executed, but the page received no reply');
  t.same(outboxStates(app), ['sent', 'waiting']);
  browser.unload();

  const again = browser.load();
  await browser.clock.advance(500);
  t.equal(again.store.state.phase, 'chat', 'no new login is necessary');
  t.equal(again.store.state.me, 'ann');
  t.same(
    browser.cluster.messages.map(({ text }) => text),
    ['one', 'two'],
  );
  t.same(outboxStates(again), []);
  t.notOk(browser.tab.all.has('outbox.ann'), 'the stored outbox is removed');
});

t.test(
  'app: a message written without a connection survives a reload and is sent once nodes are back',
  async (t) => {
    const browser = new Browser();
    const app = await browser.loggedIn();
    for (const id of [1, 2, 3]) browser.cluster.kill(id);
    await browser.clock.advance(2_000);
    t.equal(app.store.state.failover?.kind, 'unreachable');
    app.sendText({ to: 'bob' }, 'later');
    await browser.clock.advance(100);
    t.same(outboxStates(app), ['waiting']);
    browser.unload();
    const again = browser.load();
    await browser.clock.advance(1_000);
    t.same(outboxStates(again), ['waiting']);
    t.match(
      again.store.state,
      { phase: 'starting', failover: { kind: 'unreachable' } },
      'the page reports the outage',
    );
    for (const id of [1, 2, 3]) browser.cluster.restart(id);
    browser.cluster.setLeader(1);
    await browser.clock.advance(5_000);
    t.same(
      browser.cluster.messages.map(({ text }) => text),
      ['later'],
    );
    t.same(messageTexts(again), ['later']);
    t.same(outboxStates(again), []);
  },
);

t.test('app: continues after the leader failed, and reports the failover', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  app.sendText({ to: 'bob' }, 'before');
  browser.cluster.kill(1);
  app.sendText({ to: 'bob' }, 'meanwhile');
  await browser.clock.advance(20);
  t.match(app.store.state.failover, { kind: 'connecting', node: 1 });
  browser.cluster.setLeader(2);
  await browser.clock.advance(500);
  t.match(app.store.state.failover, { kind: 'recovered', node: 1, leader: 2, unknownOutcomes: 0 });
  t.same(messageTexts(app), ['before', 'meanwhile']);
  await browser.clock.advance(20_000);
  t.equal(app.store.state.failover, null, 'the report disappears by itself');
});

t.test('app: tells of a change that waits for the cluster, and is not idle until its answer', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  const stateAfter = async (ms: number) => {
    await browser.clock.advance(ms);
    return [app.isIdle, app.store.state.error];
  };
  browser.cluster.setLeader(null);
  void app.awaitChange(app.client.send('bob', 'any change'), 'late');
  t.same(await stateAfter(1_000), [false, null]);
  t.same(await stateAfter(1_500), [false, 'late']);
  browser.cluster.setLeader(1);
  t.same(await stateAfter(1_000), [true, null]);
});

t.test('app: reports the cluster as unreachable when an election takes too long', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  browser.cluster.setLeader(null);
  await browser.clock.advance(1_000);
  t.match(app.store.state.failover, { kind: 'electing' });
  await browser.clock.advance(5_000);
  t.match(app.store.state.failover, { kind: 'unreachable' });
  browser.cluster.setLeader(2);
  await browser.clock.advance(500);
  t.match(app.store.state.failover, { kind: 'recovered', leader: 2, unknownOutcomes: 0 });
});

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

t.test('app: does not report a group as unknown when the request for groups fails', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  app.store.set({ isListLoaded: true });
  // The fake cluster rejects this request, as nodes without a majority do.
  await app.chat.reader.open('#team');
  await browser.clock.advance(500);
  t.match(app.store.state, { openId: null, isUnknownGroup: false, dialog: null });
});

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

t.test('app: notifies the user of a new message unless its conversation is visible', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  app.settings.choose({ notifies: true });
  // The messages of this cluster are from 1970.
  browser.cluster.post('bob', 'ann', 'imported');
  await browser.clock.advance(50);
  browser.clock.wallMs = () => 0;
  browser.cluster.post('bob', 'ann', 'hello');
  await browser.clock.advance(50);
  t.same(browser.notices, ['bob: hello']);
  app.store.set({ isListLoaded: true });
  await app.chat.reader.open('bob');
  app.chat.reader.setAttention({ isVisible: true, isAtEnd: true });
  browser.cluster.post('bob', 'ann', 'there?');
  await browser.clock.advance(50);
  t.same(browser.notices, ['bob: hello'], 'a visible message causes no notification');
  t.equal(app.store.state.announced, 'bob: there?');
  await settle();
});

for (const [connections, atOnce] of [
  [0, 1],
  [8_192, 0],
] as const) {
  t.test(
    `app: after the loss of a node with a crowd of ${connections}, loads its lists ${atOnce ? 'at once' : 'later'}`,
    async (t) => {
      const browser = new Browser();
      const { cluster, clock } = browser;
      const app = await browser.loggedIn();
      app.store.set({ isListLoaded: true });
      cluster.tellUser('ann', { ev: 'load', connections });
      await clock.advance(2_000);
      cluster.heard.length = 0;
      const loads = () => cluster.heard.filter(({ request }) => request.op === 'threads').length;
      cluster.kill(1);
      cluster.setLeader(2);
      await clock.advance(5_000);
      t.ok([2, 3].includes(app.store.state.node ?? 0));
      t.equal(Math.min(loads(), 1), atOnce);
      const early = loads();
      await clock.advance(200_000);
      t.equal(loads() - early, 1 - atOnce);
    },
  );
}

for (const op of ['people', 'watch']) {
  t.test(`app: follows presence once a node is no longer too busy for \`${op}\``, async (t) => {
    const browser = new Browser();
    const { cluster, clock } = browser;
    // As a node without a directory of people answers.
    cluster.refusedReads.set('people', 'BAD_REQUEST').set(op, 'BUSY');
    await browser.loggedIn();
    await clock.advance(40_000);
    cluster.refusedReads.set('people', 'BAD_REQUEST').delete('watch');
    cluster.heard.length = 0;
    await clock.advance(60_000);
    t.equal(cluster.heard.filter(({ request }) => request.op === 'watch').length, 1);
  });
}

function endSessions(cluster: FakeCluster, except: string): void {
  for (const [id, session] of cluster.sessions) if (id !== except) session.ended = true;
}

t.test('app: loads its lists again if its node was busy or cut off, not after an election', async (t) => {
  const browser = new Browser();
  const { cluster, clock } = browser;
  const loads = () => cluster.heard.filter(({ request }) => request.op === 'threads').length;
  cluster.refusedReads.set('threads', 'BUSY');
  await browser.loggedIn();
  await clock.advance(10_000);
  cluster.refusedReads.clear();
  cluster.heard.length = 0;
  await clock.advance(60_000);
  t.equal(loads(), 1);
  const loadsAfter = async (leaderlessMs: number) => {
    cluster.setLeader(null);
    await clock.advance(leaderlessMs);
    cluster.setLeader(1);
    await clock.advance(100);
    return loads();
  };
  t.equal(await loadsAfter(100), 1);
  t.equal(await loadsAfter(2_500), 2);
});

t.test('app: the lists are loaded once more after missed events', async (t) => {
  const browser = new Browser();
  const { cluster, clock } = browser;
  await browser.loggedIn();
  const loads = (): number => cluster.heard.filter(({ request }) => request.op === 'threads').length;
  const before = loads();
  for (let count = 0; count < 3; count++) cluster.tellUser('ann', { ev: 'missed' });
  await clock.advance(30_000);
  t.equal(loads(), before + 1);
});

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
