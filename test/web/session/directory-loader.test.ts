import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import type { ClientEvent, EventListener } from '../../../src/client/types.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { type Conversation, newConversation } from '../../../src/web/model/conversations.ts';
import { DirectoryLoader, smallTeamPeople } from '../../../src/web/session/directory-loader.ts';
import { lingerMs, Presence } from '../../../src/web/session/presence.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';

type Request = Partial<
  Record<'op' | 'user' | 'users' | 'match' | 'pattern', string> & Record<'limit' | 'maxAccounts', number>
>;

/** A page whose node has the accounts p0, p1 and so on. */
function pageOf(accounts: number) {
  const names = Array.from({ length: accounts }, (_, at) => `p${at}`);
  const node = { names, displayName: 'listed', isOld: false, isDown: false };
  /** The next requests wait for these. */
  const delays: Promise<void>[] = [];
  const listeners: EventListener[] = [];
  const asked: Request[] = [];
  const ask = async (request: Request) => {
    asked.push(request);
    if (delays.length > 0) await delays.shift();
    const { user, users = user, pattern = '', match = pattern, limit, maxAccounts = names.length } = request;
    if (node.isDown) return { kind: 'rejection', code: 'UNAVAILABLE' };
    if (node.isOld && ['users', 'match', 'maxAccounts', 'contacts'].some((key) => key in request))
      return { kind: 'rejection', code: 'BAD_REQUEST' };
    const people = (users?.split(' ').filter((name) => names.includes(name)) ?? names)
      .filter((name) => names.length <= maxAccounts && name.startsWith(match))
      .slice(0, limit)
      .map((name) => ({ name, displayName: node.displayName }));
    return { kind: 'receipt', value: { people, users: people } };
  };
  const client = { ask, watch: () => ask({ op: 'watch' }), onEvent: listeners.push.bind(listeners) } as never;
  const store = new Store(initialState(defaultSettings));
  const clock = new VirtualClock();
  return {
    node,
    clock,
    store,
    asked,
    delays,
    loader: new DirectoryLoader(client, store),
    presence: new Presence(client, store, clock),
    shown: (name: string) => store.state.people.get(name)?.displayName,
    tell(event: ClientEvent) {
      for (const listener of listeners) listener(event);
    },
  };
}

async function largeTeam() {
  const page = pageOf(2 * smallTeamPeople);
  await page.loader.reload();
  page.asked.length = 0;
  return page;
}

t.test('directory: a small team takes one request, and somebody new is looked up once', async (t) => {
  const { loader, node, asked, shown, tell, store } = pageOf(smallTeamPeople);
  await Promise.all([loader.reload(), loader.lookUp('P1')]);
  t.same(
    [asked.splice(0).length, store.state.people.size, store.state.isLargeTeam],
    [1, smallTeamPeople, false],
  );
  node.names.push('bob');
  for (const name of ['p0', 'bob', 'bob']) tell({ ev: 'presence', users: [{ name, online: true }] });
  await settle();
  t.same([asked.map(({ users }) => users), shown('bob')], [['bob'], 'listed']);
  await loader.reload();
  t.ok(store.state.isLargeTeam, 'the team has grown');
});

t.test('directory: an event wins over an older list, and one without news renders nothing', async (t) => {
  const { loader, shown, tell, store } = pageOf(2);
  const event = { ev: 'changed', what: 'person', person: { name: 'p0', displayName: 'changed' } } as const;
  const loading = loader.reload();
  tell(event);
  await loading;
  t.same([shown('p0'), shown('p1')], ['changed', 'listed']);
  const { state } = store;
  tell(structuredClone(event));
  t.equal(store.state, state);
});

t.test('directory: of a large team, each name is asked for once, and many in one request', async (t) => {
  const { loader, node, asked, store, tell } = await largeTeam();
  tell({ ev: 'presence', users: [{ name: 'p7', online: true }] });
  const render = (names: string[]) => Promise.all(names.map((name) => loader.lookUp(name)));
  for (let times = 0; times < 2; times++)
    await render(['p1', 'P1', 'nobody', 'two words', 'x'.repeat(99), '', 'p2']);
  t.same(
    asked.splice(0).map(({ users }) => users),
    ['p1 nobody p2'],
  );
  t.same([...store.state.people.keys()], ['p1', 'p2']);
  await render(node.names.slice(-limits.peoplePerLookup - 1));
  t.same(
    asked.map(({ users }) => users?.split(' ').length),
    [limits.peoplePerLookup, 1],
  );
});

t.test(
  'directory: after a failover or a failed request, those who are shown are asked for again',
  async (t) => {
    const { loader, node, asked, store, shown } = await largeTeam();
    await Promise.all([loader.lookUp('p1'), loader.lookUp('p2')]);
    const { people } = store.state;
    Object.assign(node, { displayName: 'renamed', isDown: true });
    await loader.reload();
    t.not(store.state.people, people, 'the views render again');
    await loader.lookUp('p1');
    t.equal(shown('p1'), 'listed');
    node.isDown = false;
    await loader.lookUp('p1');
    t.equal(shown('p1'), 'renamed');
    t.same(
      asked.map(({ users }) => users),
      ['p1 p2', 'p1', 'p1'],
    );
  },
);

t.test('directory: a name is asked for again if the empty list of a large team comes after it', async (t) => {
  const { loader, delays, shown, tell } = pageOf(2 * smallTeamPeople);
  const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  delays.push(first.promise, second.promise);
  tell({ ev: 'changed', what: 'person', person: { name: 'p1' } });
  void loader.reload();
  void loader.lookUp('p1');
  await settle();
  void loader.reload();
  for (const { resolve } of [first, second]) {
    resolve();
    await settle();
  }
  await loader.lookUp('p1');
  t.equal(shown('p1'), 'listed');
});

t.test('directory: a search skips outdated texts, and adds the contacts', async (t) => {
  const { loader, asked, shown, tell } = await largeTeam();
  tell({ ev: 'presence', users: [{ name: 'p777', online: true }] });
  await Promise.all(['@p', '@p1', '@p19', '@p199', '#group'].map((text) => loader.find(text)));
  t.same(
    asked.flatMap(({ match }) => match ?? []),
    ['p', 'p199'],
  );
  t.same(['p1999', 'p777', 'p778'].map(shown), ['listed', 'listed', undefined]);
});

t.test('directory: works with a node that knows none of the filters', async (t) => {
  const { loader, node, store, shown } = pageOf(2 * smallTeamPeople);
  node.isOld = true;
  await Promise.all([loader.reload(), loader.lookUp('p1500')]);
  await loader.find('p199');
  await settle();
  t.ok(store.state.isLargeTeam);
  t.same(['p1500', 'p1999', 'p1501'].map(shown), ['listed', 'listed', undefined]);
});

for (const size of [3, 2 * smallTeamPeople]) {
  t.test(
    `directory: a team of ${size} loses deleted accounts, also if the page missed the event`,
    async (t) => {
      const { loader, node, shown, tell } = pageOf(size);
      const names = ['p0', 'p1', 'p2'];
      const load = () => Promise.all([loader.reload(), ...names.map((name) => loader.lookUp(name))]);
      await load();
      node.names.splice(0, 2);
      tell({ ev: 'changed', what: 'deleted-account', user: 'P0' });
      t.same(names.map(shown), [undefined, 'listed', 'listed']);
      await load();
      t.same(names.map(shown), [undefined, undefined, 'listed']);
      tell({ ev: 'changed', what: 'deleted-account', user: 'p2' });
      await loader.lookUp('p2');
      t.equal(shown('p2'), 'listed', 'the next owner of a name returns after a late event');
    },
  );
}

t.test('presence: a page of a large team watches direct contacts, and asks once', async (t) => {
  const { presence, asked } = await largeTeam();
  await presence.watch();
  await presence.watch();
  t.same(asked, [{ op: 'watch', contacts: true, direct: true }]);
});

t.test('presence: a new partner is watched after the first message', async (t) => {
  const { presence, asked, clock, store } = await largeTeam();
  await presence.watch();
  const requestsWith = async (conversation: Conversation) => {
    asked.length = 0;
    store.set({ conversations: new Map([[conversation.id, conversation]]) });
    await clock.advance(0);
    return asked.length;
  };
  t.equal(await requestsWith(newConversation('p1')), 0, 'the cluster does not know it yet');
  t.equal(await requestsWith(newConversation('p1', 'd:1:2')), 1);
  t.equal(await requestsWith(newConversation('p1', 'd:1:2')), 0);
});

t.test('presence: groups are followed while views need them, and for a while afterwards', async (t) => {
  const { presence, asked, clock } = await largeTeam();
  const askedWithin = async (ms: number) => {
    await clock.advance(ms);
    return asked.splice(0).map((request) => Object(request).direct);
  };
  const first = presence.watch();
  const [endOne, endOther] = [presence.followGroups(), presence.followGroups()];
  t.equal(asked.length, 1, 'a request waits for the one before it');
  await first;
  t.same(await askedWithin(0), [true, false]);
  endOne();
  t.same(await askedWithin(2 * lingerMs), []);
  endOther();
  t.same(await askedWithin(lingerMs - 1), []);
  presence.followGroups()();
  t.same(await askedWithin(lingerMs - 1), []);
  t.same(await askedWithin(1), [true]);
});

t.test('presence: a page of a small team watches everybody, and asks until it succeeds', async (t) => {
  const { loader, presence, node, asked, clock } = pageOf(2);
  await loader.reload();
  for (node.isDown of [true, false, false]) await presence.watch();
  presence.followGroups()();
  await clock.advance(2 * lingerMs);
  t.same(asked.slice(1), [{ op: 'watch' }, { op: 'watch' }]);
});

t.test('presence: a page watches everybody on an older node, but not because its node is busy', async (t) => {
  const { loader, presence, node, asked } = pageOf(2 * smallTeamPeople);
  node.isDown = true;
  t.notOk(await loader.reload(), 'the size of the team is unknown');
  node.isDown = false;
  t.ok(await loader.reload());
  node.isDown = true;
  await presence.watch();
  Object.assign(node, { isDown: false, isOld: true });
  await presence.watch();
  const contacts = { op: 'watch', contacts: true, direct: true };
  t.same(asked.slice(2), [contacts, contacts, { op: 'watch' }]);
});
