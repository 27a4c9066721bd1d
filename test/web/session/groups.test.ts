import t from 'tap';
import type { ClientEvent } from '../../../src/client/types.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { Groups, type GroupsOptions } from '../../../src/web/session/groups.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';

t.test('groups: an event loads its group alone, and all if that is not enough', async (t) => {
  const store = new Store(initialState(defaultSettings));
  let onNode = [
    { conversation: 'g:1', name: 'one', members: 1 },
    { conversation: 'g:2', name: 'two', members: 1 },
  ];
  let refused = '';
  let listener = (_event: ClientEvent): void => undefined;
  const asked: string[] = [];
  const ask = async ({ group = 'all' } = {}) => {
    asked.push(group);
    if (group === refused) return { kind: 'rejection' };
    return { kind: 'receipt', value: { groups: onNode.filter(({ name }) => ['all', name].includes(group)) } };
  };
  const onEvent = (added: typeof listener) => {
    listener = added;
  };
  const groups = new Groups({ client: { ask, groups: ask, onEvent }, store } as unknown as GroupsOptions);
  const after = async (kind: string, group: string): Promise<string> => {
    asked.length = 0;
    listener({ ev: 'group', kind, group } as ClientEvent);
    await settle();
    t.same([...store.state.groups.values()], onNode);
    return asked.join();
  };
  await groups.list();
  onNode = onNode.map((group) => (group.name === 'one' ? { ...group, members: 2 } : group));
  t.equal(await after('joined', 'one'), 'one');
  onNode = [...onNode, { conversation: 'g:3', name: 'new', members: 1 }];
  t.equal(await after('created', 'new'), 'new,all');
  onNode = onNode.slice(1);
  t.equal(await after('deleted', 'one'), 'all');
  onNode = onNode.slice(1);
  t.equal(await after('removed', 'two'), 'two,all', 'a private group is hidden from now on');
  refused = 'new';
  t.equal(await after('joined', 'new'), 'new,all', 'a node of an earlier version');
  refused = 'all';
  await groups.list();
  refused = '';
  t.equal(await after('joined', 'new'), 'all', 'a failed load is made up for');
});
