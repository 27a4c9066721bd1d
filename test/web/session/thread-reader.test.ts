import t from 'tap';
import { type AppState, defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { newConversation } from '../../../src/web/model/conversations.ts';
import { Store } from '../../../src/web/session/store.ts';
import { ThreadReader } from '../../../src/web/session/thread-reader.ts';
import { settle } from '../../harness/virtual-clock.ts';
import { message } from '../model/samples.ts';

t.test('thread reader: a new session loads the open thread again', async (t) => {
  const store = new Store<AppState>(initialState(defaultSettings), (action) => action());
  const root = message({ sequence: 1 });
  store.set({
    thread: { conversation: root.conversation, root: 1, messages: [root], state: 'loaded', marker: null },
  });
  const messages = [{ ...root, text: 'edited' }];
  const ask = async () => ({ kind: 'receipt', value: { op: 'thread', messages } }) as never;
  void new ThreadReader({ ask, onEvent: () => () => undefined }, store);
  await settle();
  t.same([store.state.thread?.state, store.state.thread?.messages], ['loaded', messages]);
});

t.test('thread reader: only a failed load is repeated', async (t) => {
  const store = new Store<AppState>(initialState(defaultSettings), (action) => action());
  const messages = [message({ sequence: 1 })];
  let outcome: object = { kind: 'rejection', code: 'UNAVAILABLE' };
  const reader = new ThreadReader(
    { ask: async () => outcome as never, onEvent: () => () => undefined },
    store,
  );
  await reader.open(newConversation('bob', 'd:1:2'), 1);
  t.equal(store.state.thread?.state, 'failed');
  outcome = { kind: 'receipt', value: { op: 'thread', messages } };
  await reader.retry();
  t.same([store.state.thread?.state, store.state.thread?.messages], ['loaded', messages]);
  outcome = { kind: 'rejection', code: 'UNAVAILABLE' };
  await reader.retry();
  t.equal(store.state.thread?.state, 'loaded');
});

t.test('thread reader: the marker is at the first reply of the latest absence', async (t) => {
  const store = new Store<AppState>({ ...initialState(defaultSettings), me: 'ann' }, (action) => action());
  const ask = async () => ({ kind: 'receipt', value: { messages: [], threads: [] } }) as never;
  const reader = new ThreadReader({ ask, onEvent: () => () => undefined }, store);
  await reader.open(newConversation('bob', 'd:1:2'), 1);
  const markers = [];
  for (const [at, isVisible] of [true, false, false, true, false].entries()) {
    reader.setAttention({ isVisible, isAtEnd: true });
    const reply = message({ sequence: at + 2, thread: 1 });
    await reader.receive(
      { message: reply, isNews: true, isSeen: false, isMissed: false, isMentioned: false },
      1,
    );
    markers.push(store.state.thread?.marker);
  }
  t.same(markers, [null, 3, 3, 3, 6]);
});
