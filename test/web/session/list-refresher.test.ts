import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import type { ClientEvent, EventListener } from '../../../src/client/types.ts';
import { type AppState, defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { mergeList } from '../../../src/web/model/conversations.ts';
import {
  expiryCheckMs,
  ListRefresher,
  longListConversations,
  refreshesPerList,
} from '../../../src/web/session/list-refresher.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';
import { entry } from '../model/samples.ts';

const team = entry({ conversation: 'g:1', kind: 'group', name: '#team', others: null });
const others = { delivered: 3, read: 2 };

function openPage({
  crowd = 0,
  isOld = false,
  isRead = false,
  directs = 0,
  hasEstimatedCounts = false,
  awaitedGroup = null as string | null,
}) {
  const asked: string[] = [];
  const listeners: EventListener[] = [];
  const ask = async ({ conversation }: { conversation: string }) => {
    asked.push(conversation);
    return isOld
      ? { kind: 'rejection', code: 'BAD_REQUEST' }
      : { kind: 'receipt', value: { conversations: [{ others }] } };
  };
  const conversations = mergeList(new Map(), [
    team,
    { ...team, conversation: 'g:2', people: ['bob'] },
    ...Array.from({ length: directs }, (_, at) => entry({ conversation: `d:1:${at}` })),
  ]);
  const store = new Store<AppState>({
    ...initialState(defaultSettings),
    me: 'ann',
    node: 1,
    isListLoaded: true,
    conversations,
  });
  const list = async () => void asked.push('list');
  const clock = new VirtualClock();
  const client = { ask, crowd, onEvent: listeners.push.bind(listeners) } as never;
  new ListRefresher({
    client,
    events: client,
    store,
    clock,
    random: seededRandom(1),
    reader: { list, refresh: isRead ? () => undefined : list, awaitedGroup, hasEstimatedCounts },
  }).start();
  const tell = async (event: object) => {
    for (const listener of listeners) listener({ ev: 'group', conversation: 'g:1', ...event } as ClientEvent);
    await settle();
    return asked.splice(0).join();
  };
  return { asked, clock, store, tell };
}

t.test('list: another member of a named group changes only its read progress', async (t) => {
  const { tell, store } = openPage({});
  t.equal(await tell({ kind: 'joined', user: 'bob' }), 'g:1');
  t.same(store.state.conversations.get('g:1')?.others, others);
  t.equal(await tell({ kind: 'left', user: 'bob', conversation: 'g:2' }), 'list');
  t.equal(await tell({ kind: 'joined', user: 'bob', conversation: 'g:3' }), 'list');
  t.equal(await tell({ kind: 'removed', user: 'ann' }), 'list');
  t.equal(await tell({ kind: 'renamed' }), 'list');
  t.equal(await openPage({ isOld: true }).tell({ kind: 'joined', user: 'bob' }), 'g:1,list');
});

t.test(
  'list: on a crowded node or with a long list, most refreshes are of the awaited group, or of nothing',
  async (t) => {
    for (const [options, expected] of [
      [{}, Array(refreshesPerList).fill('list')],
      [{ crowd: 1 }, ['list']],
      [{ crowd: 1, hasEstimatedCounts: true }, Array(refreshesPerList).fill('list')],
      [{ directs: longListConversations }, ['list']],
      [{ crowd: 1, awaitedGroup: 'g:1' }, [...Array(refreshesPerList - 1).fill('g:1'), 'list']],
    ] as const) {
      const { clock, asked } = openPage(options);
      for (let times = 0; times < refreshesPerList; times++) await clock.advance(10_010);
      t.same(asked, expected, JSON.stringify(options));
    }
  },
);

t.test('list: a page with nothing unread still learns of expired messages', async (t) => {
  const { clock, asked } = openPage({ isRead: true });
  await clock.advance(2.5 * expiryCheckMs);
  t.same(asked, ['list', 'list']);
});
