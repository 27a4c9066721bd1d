/** Loads that overlap must leave a window without gaps, which can still be completed. */
import t from 'tap';
import type { Client } from '../../../src/client/client.ts';
import { changeConversation, defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { newConversation } from '../../../src/web/model/conversations.ts';
import { windowAround } from '../../../src/web/model/message-window.ts';
import { MessageLoader } from '../../../src/web/session/message-loader.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';
import { message } from '../model/samples.ts';

const id = 'd:1:2';
const stored = Array.from({ length: 1_000 }, (_, at) =>
  message({ sequence: at + 1, ...(at === 20 && { thread: 1 }) }),
);

/** Shows ten of the stored messages. The node answers when the test says so. */
function pageFrom(first: number) {
  const window = windowAround(stored.slice(first - 1, first + 9), stored.length);
  const conversation = { ...newConversation('bob', id), lastSequence: stored.length, window };
  const store = new Store(initialState(defaultSettings));
  store.set({ conversations: new Map([[id, conversation]]), openId: id });
  const answers: (() => void)[] = [];
  const history: Client['history'] = (_address, { before = stored.length + 1, after, limit = 0 } = {}) => {
    const messages =
      after === undefined ? stored.slice(0, before - 1).slice(-limit) : stored.slice(after, after + limit);
    return new Promise((resolve) =>
      answers.push(() => resolve({ kind: 'receipt', value: { op: 'history', messages } })),
    );
  };
  const shown = () => store.state.conversations.get(id)?.window ?? window;
  return {
    store,
    conversation,
    shown,
    loader: new MessageLoader({ history }, store, { markIfSeen: () => undefined }),
    /** In order. Returns the first and the last sequence shown, and the number of messages. */
    async answer() {
      for (const answer of answers.splice(0)) {
        answer();
        await settle();
      }
      const { messages } = shown();
      return [messages[0]?.sequence, messages.at(-1)?.sequence, messages.length];
    },
  };
}

t.test('messages: newer ones are not appended to a window that the first load has replaced', async (t) => {
  const { loader, conversation, answer } = pageFrom(980);
  void loader.loadMissing({ ...conversation, marker: 121 });
  void loader.loadNewer();
  t.same(await answer(), [102, 201, 100]);
  void loader.loadNewer();
  t.same(await answer(), [102, 301, 200]);
});

t.test('messages: older ones are not prepended to the window of a jump', async (t) => {
  const { loader, answer } = pageFrom(200);
  void loader.jumpTo(620);
  void loader.loadOlder();
  t.same(await answer(), [601, 640, 40]);
  void loader.loadOlder();
  t.same(await answer(), [501, 640, 140]);
});

t.test('messages: a jump to the newest ends the load of newer ones', async (t) => {
  const { loader, store, answer } = pageFrom(200);
  void loader.loadNewer();
  void loader.jumpToNewest();
  t.same(await answer(), [901, 1_000, 100]);
  t.same(store.state.loading, { older: false, newer: false });
});

t.test('messages: one that arrives during a jump is known to be missing', async (t) => {
  const { loader, store, shown, answer } = pageFrom(200);
  void loader.jumpTo(990);
  store.update((state) => changeConversation(state, id, (known) => ({ ...known, lastSequence: 1_001 })));
  t.same(await answer(), [971, 1_000, 30]);
  t.ok(shown().hasNewer);
});

t.test('messages: a loaded reply counts at its root, although it was never delivered', async (t) => {
  const { loader, shown, answer } = pageFrom(1);
  void loader.loadNewer();
  await answer();
  t.match(shown().messages[0]?.replies, { count: 1, last: 21 });
});
