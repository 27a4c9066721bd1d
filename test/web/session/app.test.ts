/** Tests the web session against an in-memory cluster with a virtual clock: reloads, outages and failover. */
import t from 'tap';
import { settle } from '../../harness/virtual-clock.ts';
import { Browser, messageTexts, outboxStates } from './fake-browser.ts';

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

t.test('app: does not report a group as unknown when the request for groups fails', async (t) => {
  const browser = new Browser();
  const app = await browser.loggedIn();
  app.store.set({ isListLoaded: true });
  // The fake cluster rejects this request, as nodes without a majority do.
  await app.chat.reader.open('#team');
  await browser.clock.advance(500);
  t.match(app.store.state, { openId: null, isUnknownGroup: false, dialog: null });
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
