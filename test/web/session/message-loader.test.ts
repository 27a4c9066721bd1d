/** Loads that overlap or fail must leave a window without gaps, which can still be completed. */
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

const failure = { kind: 'rejection', code: 'INTERNAL', text: '' } as const;

/** Shows ten of the stored messages. The node answers when the test says so. */
function pageFrom(first: number) {
  const window = windowAround(stored.slice(first - 1, first + 9), stored.length);
  const conversation = { ...newConversation('bob', id), lastSequence: stored.length, window };
  const store = new Store(initialState(defaultSettings));
  store.set({ conversations: new Map([[id, conversation]]), openId: id });
  const answers: ((isFailure: boolean) => void)[] = [];
  const history: Client['history'] = (_address, { before = stored.length + 1, after, limit = 0 } = {}) => {
    const messages =
      after === undefined ? stored.slice(0, before - 1).slice(-limit) : stored.slice(after, after + limit);
    return new Promise((resolve) =>
      answers.push((isFailure) =>
        resolve(isFailure ? failure : { kind: 'receipt', value: { op: 'history', messages } }),
      ),
    );
  };
  const shown = () => store.state.conversations.get(id)?.window ?? window;
  return {
    store,
    conversation,
    shown,
    loader: new MessageLoader({ history }, store, { markIfSeen: () => undefined }),
    /** In order. Returns the first and the last sequence shown, and the number of messages. */
    async answer({ isFailure = false } = {}) {
      for (const answer of answers.splice(0)) {
        answer(isFailure);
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

for (const [load, loaded] of [
  ['loadOlder', [100, 209, 110]],
  ['loadNewer', [200, 309, 110]],
] as const) {
  t.test(`messages: after a failure, ${load} asks for nothing until a retry`, async (t) => {
    const { loader, store, answer } = pageFrom(200);
    void loader[load]();
    await answer({ isFailure: true });
    t.ok(store.state.hasLoadFailed);
    void loader[load]();
    t.same(await answer(), [200, 209, 10]);
    loader.retry();
    t.notOk(store.state.hasLoadFailed);
    void loader[load]();
    t.same(await answer(), loaded);
  });
}

t.test('messages: a retry repeats the first load, also after it has failed again', async (t) => {
  const { loader, store, conversation, answer } = pageFrom(980);
  void loader.loadMissing({ ...conversation, marker: 121 });
  await answer({ isFailure: true });
  loader.retry();
  await answer({ isFailure: true });
  t.ok(store.state.hasLoadFailed);
  loader.retry();
  t.same(await answer(), [102, 201, 100]);
  t.notOk(store.state.hasLoadFailed);
});

t.test('messages: a retry repeats a jump, and scrolls to its target', async (t) => {
  const { loader, store, answer } = pageFrom(200);
  void loader.jumpTo(620);
  await answer({ isFailure: true });
  t.ok(store.state.hasLoadFailed);
  loader.retry();
  t.same(await answer(), [601, 640, 40]);
  t.same(store.state.scrollTarget, { conversation: id, thread: null, sequence: 620 });
});

t.test('messages: a failed jump is forgotten once the user goes to the newest message', async (t) => {
  const { loader, store, answer } = pageFrom(991);
  void loader.jumpTo(620);
  await answer({ isFailure: true });
  void loader.jumpToNewest();
  t.notOk(store.state.hasLoadFailed);
  loader.retry();
  t.same(await answer(), [901, 1_000, 100]);
});
