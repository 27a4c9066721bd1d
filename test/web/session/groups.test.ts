import t from 'tap';
import type { ClientEvent } from '../../../src/client/types.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { Groups, type GroupsOptions } from '../../../src/web/session/groups.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';

const entry = (name: string, joined = true, members = 1) => ({
  conversation: `g:${name}`,
  name,
  joined,
  members,
});

/** Requests are named `all`, `own`, or after their group. */
function page() {
  const store = new Store(initialState(defaultSettings));
  const node = { groups: [entry('one'), entry('two')], refusals: {} as Record<string, string> };
  let listener = (_event: ClientEvent): void => undefined;
  const asked: string[] = [];
  const ask = async ({ group, joined }: { group?: string; joined?: boolean }) => {
    const what = group ?? (joined ? 'own' : 'all');
    asked.push(what);
    if (what in node.refusals) return { kind: 'rejection', code: node.refusals[what] };
    const groups = node.groups.filter((each) => ['all', each.name, each.joined && 'own'].includes(what));
    return { kind: 'receipt', value: { groups } };
  };
  const onEvent = (added: typeof listener) => {
    listener = added;
  };
  const groups = new Groups({ client: { ask }, events: { onEvent }, store } as unknown as GroupsOptions);
  const after = async (kind: string, group: string): Promise<string> => {
    asked.length = 0;
    listener({ ev: 'group', kind, group } as ClientEvent);
    await settle();
    return asked.join();
  };
  return { node, groups, after, shown: () => [...store.state.groups.values()] };
}

t.test('groups: an event loads its group alone, and those of the user if that is not enough', async (t) => {
  const { node, groups, after, shown } = page();
  await groups.list();
  for (const [kind, group, onNode, requests] of [
    ['joined', 'one', [entry('one', true, 2), entry('two')], 'one'],
    ['created', 'new', [entry('one'), entry('two'), entry('new')], 'new,own'],
    ['deleted', 'one', [entry('two'), entry('new')], 'own'],
    ['removed', 'two', [entry('new')], 'two,own'],
  ] as const) {
    node.groups = [...onNode];
    t.equal(await after(kind, group), requests, kind);
    t.same(shown(), onNode);
  }
  node.refusals = { new: 'BAD_REQUEST', own: 'BAD_REQUEST' };
  t.equal(await after('joined', 'new'), 'new,own,all', 'a node of an earlier version');
  node.refusals = { own: 'UNAVAILABLE' };
  await groups.list();
  node.refusals = {};
  t.equal(await after('joined', 'new'), 'own', 'a failed load is made up for');
});

t.test('groups: other groups are loaded on demand, and stay until the next demand', async (t) => {
  const { node, groups, after, shown } = page();
  const names = () => new Set(shown().map(({ name }) => name));
  node.groups = [entry('one'), entry('other', false)];
  await groups.list();
  t.same(names(), new Set(['one']));
  t.same(await Promise.all([groups.list(), groups.listAll()]), [undefined, true]);
  t.equal(await after('deleted', 'gone'), 'own');
  t.same(names(), new Set(['one', 'other']));
  node.groups = [entry('one')];
  node.refusals = { all: 'UNAVAILABLE' };
  t.equal(await groups.listAll(), false);
  node.refusals = {};
  await groups.list();
  t.same(names(), new Set(['one']), 'a failed load is made up for');
});
