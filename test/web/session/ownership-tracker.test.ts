/** Changes of group owners, received as events or detected when the page is loaded. */
import t from 'tap';
import type { EventListener } from '../../../src/client/types.ts';
import type { GroupEntry } from '../../../src/protocol/requests.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { newConversation } from '../../../src/web/model/conversations.ts';
import { buildRows } from '../../../src/web/model/timeline.ts';
import { type OwnershipOptions, OwnershipTracker } from '../../../src/web/session/ownership-tracker.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';
import { message } from '../model/samples.ts';

const group: GroupEntry = {
  conversation: 'g:7',
  name: 'team',
  members: 2,
  closed: false,
  joined: true,
  owner: 'ann',
  address: null,
  createdMs: 1,
};
const hook = { id: 1, direction: 'in', name: 'CI', to: '#team', by: 'pete' } as const;

class Browser {
  readonly texts = new Map<string, string | null>();
  owner = 'ann';
  tell: EventListener = () => undefined;

  async load(me: string): Promise<Store<ReturnType<typeof initialState>>> {
    const team = { ...newConversation('#team', 'g:7'), lastSequence: 2 };
    const store = new Store({
      ...initialState(defaultSettings),
      me,
      conversations: new Map([[team.id, team]]),
    });
    const client = {
      onEvent: (listener: EventListener) => {
        this.tell = listener;
      },
      ask: async () => ({
        kind: 'receipt',
        value: { op: 'groups', groups: [{ ...group, owner: this.owner }] },
      }),
      request: async () => ({ kind: 'receipt', value: { op: 'hooks', hooks: [hook] } }),
    } as unknown as OwnershipOptions['client'];
    const storage = {
      get: (name: string) => this.texts.get(name) ?? null,
      set: (name: string, value: string | null) => void this.texts.set(name, value),
      names: () => [],
    };
    await new OwnershipTracker({ client, store, storage }).start(me);
    await settle();
    return store;
  }
}

t.test('ownership: shows a new owner at once, with the webhooks of the group', async (t) => {
  const browser = new Browser();
  const store = await browser.load('pete');
  t.same(store.state.ownership.changes, {}, 'nothing has changed');
  browser.tell({ ev: 'group', kind: 'owner', conversation: 'g:7', group: 'team', user: 'pete' });
  await settle();
  const change = { owner: 'pete', after: 2, webhooks: ['CI'] };
  t.same(store.state.ownership, { owners: { 'g:7': 'pete' }, changes: { 'g:7': change } });
  const messages = [1, 2, 3].map((sequence) => message({ sequence, sentMs: sequence }));
  const window = { messages, hasOlder: false, hasNewer: false };
  const rows = buildRows(
    { window, marker: null, name: '#team', lastSequence: 1 },
    [],
    'pete',
    () => 1,
    change,
  );
  t.same(
    rows.map(({ kind }) => kind),
    ['start', 'day', 'message', 'message', 'owner', 'message'],
    'the change is shown between the messages before and after it',
  );
});

t.test(
  'ownership: shows a change that happened while no page was open at the next visit and later ones',
  async (t) => {
    const browser = new Browser();
    await browser.load('bob');
    browser.owner = 'pete';
    for (const visit of ['the next one', 'a later one']) {
      const { ownership } = (await browser.load('bob')).state;
      t.same(ownership.changes, { 'g:7': { owner: 'pete', after: 2, webhooks: [] } }, visit);
    }
  },
);
