import t from 'tap';
import type { Client } from '../../../src/client/client.ts';
import type { ClientEvent } from '../../../src/client/types.ts';
import { defaultSettings, initialState, selectCanModerate } from '../../../src/web/model/app-state.ts';
import { newConversation } from '../../../src/web/model/conversations.ts';
import { DetailsLoader, firstMembers } from '../../../src/web/session/details-loader.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';

/** The user is the last member, and a moderator. `unknownKey` is refused, as by a node of an earlier version. */
async function openGroup(count: number, unknownKey = '') {
  const members = Array.from({ length: count }, (_, at) => ({ name: `p${at}`, moderator: at === count - 1 }));
  const team = newConversation('#team', 'g:1');
  const conversations = new Map([[team.id, team]]);
  const store = new Store({ ...initialState(defaultSettings), me: `p${count - 1}`, conversations });
  const asked: string[] = [];
  let listener = (_event: ClientEvent): void => undefined;
  const client = {
    onEvent: (added: typeof listener) => {
      listener = added;
    },
    ask: async (request: { op: string; user?: string; limit?: number }) => {
      const { op, user, limit } = request;
      asked.push(user !== undefined ? 'own' : limit !== undefined ? 'first' : op);
      if (unknownKey in request) return { kind: 'rejection', code: 'BAD_REQUEST' };
      const listed = members.filter(({ name }) => name === (user ?? name)).slice(0, limit);
      const value = {
        members: listed,
        groups: [{ members: count }],
        messages: [{ sequence: 3 }],
        commands: [],
      };
      return { kind: 'receipt', value };
    },
  } as unknown as Client;
  const loader = new DetailsLoader(client, client, store);
  const requests = async (): Promise<string> => {
    await settle();
    return asked.splice(0).join();
  };
  const after = (event: object): Promise<string> => {
    listener({ conversation: team.id, ...event } as ClientEvent);
    return requests();
  };
  const shown = () => {
    const { members, memberCount } = store.state.details;
    return [members.length, memberCount, selectCanModerate(store.state)];
  };
  store.set({ openId: team.id });
  return { store, loader, requests, after, shown };
}

t.test('details: an event loads only what it changes', async (t) => {
  const { loader, requests, after, shown } = await openGroup(firstMembers);
  t.equal(await requests(), 'first,pins,commands');
  t.same(shown(), [firstMembers, firstMembers, true]);
  await loader.listAllMembers();
  t.equal(await requests(), '', 'a small group is complete');
  for (const [event, expected] of [
    [{ ev: 'group', kind: 'joined' }, 'members'],
    [{ ev: 'group', kind: 'joined', conversation: 'g:2' }, ''],
    [{ ev: 'changed', what: 'group', field: 'moderators' }, 'members'],
    [{ ev: 'changed', what: 'group', field: 'topic' }, ''],
    [{ ev: 'changed', what: 'pin' }, 'pins'],
    [{ ev: 'skipped' }, 'pins'],
    [{ ev: 'amended', sequence: 3, text: 'new' }, 'pins'],
    [{ ev: 'amended', sequence: 3, reactions: [] }, ''],
    [{ ev: 'amended', sequence: 4, deleted: true }, ''],
  ] as const) {
    t.equal(await after(event), expected, JSON.stringify(event));
  }
});

t.test(
  'details: of a large group, the count and the own role come first, all members on demand',
  async (t) => {
    const { store, loader, requests, after, shown } = await openGroup(5_000);
    t.equal(await requests(), 'first,pins,commands,own,groups');
    t.same(shown(), [firstMembers + 2, 5_000, true]);
    await loader.listAllMembers();
    t.equal(await after({ ev: 'group', kind: 'owner' }), 'members,members');
    t.same(shown(), [5_000, 5_000, true]);
    store.set({ openId: null });
    await settle();
    store.set({ openId: 'g:1' });
    t.match(await requests(), /^first/, 'until it is closed');
  },
);

for (const unknownKey of ['limit', 'user']) {
  t.test(`details: a node that knows no ${unknownKey} lists all members`, async (t) => {
    const { requests, shown } = await openGroup(5_000, unknownKey);
    t.match(await requests(), /members$/);
    t.same(shown(), [5_000, 5_000, true]);
  });
}

t.test('details: the members are loaded again when the list brings a new name', async (t) => {
  const { store, requests } = await openGroup(2);
  await requests();
  store.set({ conversations: new Map([['g:1', newConversation('#crew', 'g:1')]]) });
  t.equal(await requests(), 'first');
});
