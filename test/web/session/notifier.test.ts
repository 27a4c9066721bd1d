import t from 'tap';
import { type AppState, defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { applyMessage, mergeList } from '../../../src/web/model/conversations.ts';
import { Notifier } from '../../../src/web/session/notifier.ts';
import { Store } from '../../../src/web/session/store.ts';
import { entry, message } from '../model/samples.ts';

/** The cluster has the read mark `read`, which the page learns with its next list. */
function openPage(read: number) {
  const heard: string[] = [];
  const listed = (upTo: number) => mergeList(new Map(), [entry({ read: upTo })]);
  const store = new Store<AppState>(
    { ...initialState({ ...defaultSettings, notifies: true }), me: 'ann', conversations: listed(0) },
    (action) => action(),
  );
  const readUpTo = (upTo: number) => store.set({ conversations: listed(upTo) });
  const notifier = new Notifier({
    client: {} as never,
    store,
    people: { lookUp: async () => undefined },
    reader: { list: async () => readUpTo(read) },
    ports: {
      clock: { wallMs: () => message().sentMs } as never,
      push: {} as never,
      notifications: {
        show: ({ text }) => heard.push(text),
        close: (conversation, thread) => heard.push(`close ${conversation} ${thread}`),
      },
    },
  });
  const announce = (change: Parameters<typeof message>[0], isMissed = false) =>
    notifier.announce({
      message: message(change),
      isNews: true,
      isSeen: false,
      isMissed,
      isMentioned: false,
    });
  return { heard, store, readUpTo, announce };
}

t.test('notifier: of missed messages, those that were read elsewhere are no news', async (t) => {
  const { heard, announce } = openPage(2);
  await Promise.all([1, 2, 3].map((sequence) => announce({ sequence }, true)));
  t.same(heard, ['text 3']);
});

t.test('notifier: a notification closes when its message is read or deleted', async (t) => {
  const { heard, store, readUpTo, announce } = openPage(0);
  await announce({ sequence: 2 });
  readUpTo(1);
  t.same(heard.splice(0), ['text 2']);
  readUpTo(2);
  await announce({ sequence: 3, thread: 1 });
  readUpTo(3);
  t.same(heard.splice(0), ['close d:1:2 null', 'text 3'], 'a thread has its own read mark');
  store.set({ followedThreads: [{ root: message(), read: 3, unread: 0 }] });
  t.same(heard.splice(0), ['close d:1:2 1']);
  await announce({ sequence: 4 });
  const deleted = {
    message: message({ sequence: 4, deleted: true }),
    me: 'ann',
    isSeen: false,
    isMentioned: false,
  };
  store.set({ conversations: applyMessage(store.state.conversations, deleted) });
  t.same(heard, ['text 4', 'close d:1:2 null']);
});
