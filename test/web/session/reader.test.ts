/** Races between answers, events and user actions: an outdated answer must not undo newer information. */
import t from 'tap';
import type { ClientEvent } from '../../../src/client/types.ts';
import type { AmendedEntry, ConversationEntry, MessageEntry } from '../../../src/protocol/requests.ts';
import {
  type AppState,
  changeConversation,
  defaultSettings,
  initialState,
} from '../../../src/web/model/app-state.ts';
import { emptyWindow } from '../../../src/web/model/message-window.ts';
import { Reader, type ReaderOptions } from '../../../src/web/session/reader.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';
import { entry, message } from '../model/samples.ts';

type Client = ReaderOptions['client'];

/** A reader whose client answers from these fields, at once or when the test releases the answer. */
class ChatSession {
  readonly store = new Store<AppState>({ ...initialState(defaultSettings), me: 'ann' }, (action) => action());
  readonly heard: string[] = [];
  conversations: ConversationEntry[] = [];
  /** Null: the request fails. */
  messages: readonly MessageEntry[] | null = [];
  answer: Promise<void> = Promise.resolve();
  tell: (event: ClientEvent) => void = () => undefined;
  deliver: Parameters<Client['onMessage']>[0] = null;
  readonly reader: Reader;

  constructor() {
    const client: Client = {
      onMessage: (handler) => {
        this.deliver = handler;
      },
      onEvent: (listener) => {
        this.tell = listener;
        return () => undefined;
      },
      conversations: async () => {
        const { conversations } = this;
        await this.answer;
        return { kind: 'receipt', value: { op: 'conversations', conversations } };
      },
      history: async () => {
        const { messages } = this;
        await this.answer;
        if (messages === null) return { kind: 'rejection', code: 'UNAVAILABLE', text: '' };
        return { kind: 'receipt', value: { op: 'history', messages } };
      },
      markRead: (conversation, sequence, { mayWait } = {}) =>
        void this.heard.push(`read ${conversation} ${sequence}${mayWait ? ' may wait' : ''}`),
      caughtUp: () => this.answer,
      flush: () => void this.heard.push('flush'),
    };
    this.reader = new Reader({
      client,
      store: this.store,
      onNewMessage: () => undefined,
      onExpired: () => this.heard.push('expired'),
      onRenamed: (renames) => this.heard.push([...renames].map((names) => names.join(' → ')).join()),
      onUnknownGroup: (address) => this.heard.push(`stranger ${address}`),
    });
  }

  /** Delays the answers to later requests until the returned function is called. */
  hold(): () => void {
    let release = (): void => undefined;
    this.answer = new Promise((resolve) => {
      release = resolve;
    });
    return () => release();
  }

  unread(id: string): number | undefined {
    return this.store.state.conversations.get(id)?.unread;
  }

  texts(id: string): readonly string[] {
    return this.store.state.conversations.get(id)?.window.messages.map(({ text }) => text) ?? [];
  }
}

const team = entry({ conversation: 'g:1', kind: 'group', name: '#team', others: null });

t.test('reader: a load that fails after its conversation was closed is ignored', async (t) => {
  for (const how of ['leave', 'list'] as const) {
    const chat = new ChatSession();
    chat.conversations = [team];
    await chat.reader.list();
    chat.messages = null;
    const answer = chat.hold();
    const opening = chat.reader.open('#team');
    chat.answer = Promise.resolve();
    chat.conversations = [];
    await chat.reader[how]();
    answer();
    await opening;
    t.same([chat.store.state.openId, chat.store.state.hasLoadFailed], [null, false], how);
  }
});

t.test('reader: messages read while the list is loading stay read', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [entry()];
  await chat.reader.list();
  t.equal(chat.unread('d:1:2'), 2);
  const answer = chat.hold();
  const listing = chat.reader.list();
  const opening = chat.reader.open('bob');
  chat.reader.setAttention({ isVisible: true, isAtEnd: true });
  t.same(chat.heard, ['read d:1:2 3']);
  answer();
  await Promise.all([opening, listing]);
  t.equal(chat.unread('d:1:2'), 0);
});

t.test('reader: messages that the user reads on another device become read here, too', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [entry()];
  await chat.reader.list();
  chat.conversations = [entry({ read: 2, unread: 1 })];
  chat.reader.refresh();
  await settle();
  t.equal(chat.unread('d:1:2'), 1);
  chat.reader.setAttention({ isVisible: false, isAtEnd: false });
  chat.conversations = [entry({ read: 3, unread: 0 })];
  chat.reader.refresh();
  await settle();
  t.equal(chat.unread('d:1:2'), 1, 'a hidden page does not reload the list');
  chat.reader.setAttention({ isVisible: true, isAtEnd: false });
  await settle();
  t.equal(chat.unread('d:1:2'), 0, 'the list is reloaded when the page becomes visible');
});

async function watchBob() {
  const chat = new ChatSession();
  chat.conversations = [entry({ read: 3, unread: 0 })];
  await chat.reader.list();
  await chat.reader.open('bob');
  chat.reader.setAttention({ isVisible: true, isAtEnd: true });
  const receive = (sequence: number) => chat.deliver?.(message({ sequence }));
  return { chat, receive, shown: () => chat.store.state.conversations.get('d:1:2') };
}

t.test('reader: the marker moves to the first message that a hidden page receives', async (t) => {
  const { chat, receive, shown } = await watchBob();
  receive(4);
  t.has(shown(), { unread: 0, marker: null });
  chat.reader.setAttention({ isVisible: false });
  receive(5);
  receive(6);
  chat.reader.setAttention({ isVisible: true });
  t.has(shown(), { unread: 2, marker: 5 }, 'they are not rendered yet');
  chat.reader.setAttention({ isAtEnd: true });
  t.has(shown(), { unread: 0, marker: 5 });
  chat.reader.setAttention({ isAtEnd: false });
  receive(7);
  t.has(shown(), { unread: 1, marker: 5 }, 'it stays for a user who has scrolled up');
  chat.tell({ ev: 'changed', what: 'read', conversation: 'd:1:2', sequence: 7 });
  t.has(shown(), { unread: 0, marker: null }, 'read on another device');
});

for (const isAtEnd of [true, false]) {
  t.test(
    `reader: the messages of an outage ${isAtEnd ? 'are read if they fit' : 'stay unread if they do not fit'} on the screen`,
    async (t) => {
      const { chat, receive, shown } = await watchBob();
      const endBacklog = chat.hold();
      const waiting = chat.reader.marks.awaitBacklog();
      receive(4);
      chat.reader.setAttention({ isAtEnd: true });
      receive(5);
      chat.reader.setAttention({ isAtEnd });
      endBacklog();
      await waiting;
      t.equal(shown()?.marker, 4);
      t.same(chat.heard, isAtEnd ? ['read d:1:2 5'] : []);
    },
  );
}

t.test(
  'reader: after a read mark of another device, it asks for a count that it can only estimate',
  async (t) => {
    const chat = new ChatSession();
    chat.conversations = [entry({ lastSequence: 9, read: 1, unread: 6 })];
    chat.messages = [message({ sequence: 9 })];
    await chat.reader.list();
    const unreadAfter = async (sequence: number) => {
      chat.tell({ ev: 'changed', what: 'read', conversation: 'd:1:2', sequence });
      await settle();
      return chat.store.state.conversations.get('d:1:2')?.unread;
    };
    chat.conversations = [entry({ lastSequence: 9, read: 5, unread: 2 })];
    t.equal(await unreadAfter(5), 2, 'two of the four later messages are replies');
    chat.conversations = [entry({ lastSequence: 20, read: 8, unread: 12 })];
    t.equal(await unreadAfter(8), 1, 'the rest is loaded, so it asks for nothing');
  },
);

t.test('reader: messages that arrive before the first list get the marker', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [entry()];
  await chat.reader.open('bob');
  for (const sequence of [2, 3]) {
    chat.reader.setAttention({ isVisible: true, isAtEnd: true });
    chat.deliver?.(message({ sequence }));
  }
  await chat.reader.list();
  t.has(chat.store.state.conversations.get('d:1:2'), { unread: 2, marker: 2 });
  t.same(chat.heard, []);
  chat.reader.setAttention({ isAtEnd: true });
  t.same(chat.heard, ['read d:1:2 3']);
});

const notifyAll = { notify: 'all', favourite: false, section: '', hiddenAt: 0, unreadFrom: 0 } as const;

for (const [what, listed, text, mark] of [
  ['of a group may wait', team, 'hi', 'read g:1 4 may wait'],
  ['with a mention is prompt', team, 'hi @ann', 'read g:1 4'],
  ['that the user is notified of is prompt', { ...team, preferences: notifyAll }, 'hi', 'read g:1 4'],
  [
    'from a muted person is prompt',
    entry({ preferences: { ...notifyAll, notify: 'none' } }),
    'hi',
    'read d:1:2 4',
  ],
] as const) {
  t.test(`reader: the read mark of a visible message ${what}`, async (t) => {
    const chat = new ChatSession();
    chat.conversations = [{ ...listed, read: 3, unread: 0 }];
    await chat.reader.list();
    await chat.reader.open(listed.name);
    chat.reader.setAttention({ isVisible: true, isAtEnd: true });
    const to = listed.kind === 'group' ? listed.name : 'ann';
    chat.deliver?.(message({ conversation: listed.conversation, to, sequence: 4, text }));
    chat.reader.setAttention({ isVisible: false, isAtEnd: true });
    t.same(chat.heard, [mark, 'flush'], 'and nothing waits in a hidden page');
  });
}

t.test('reader: polls an open group only while a message of the user is unread by somebody', async (t) => {
  const chat = new ChatSession();
  const readByOthers = async (read: number) => {
    chat.conversations = [{ ...team, read: 3, unread: 0, others: { delivered: 4, read } }];
    chat.reader.refresh();
    await settle();
    return chat.store.state.conversations.get('g:1')?.others?.read;
  };
  await readByOthers(1);
  await chat.reader.open('#team');
  t.equal(await readByOthers(2), 1);
  chat.deliver?.(message({ conversation: 'g:1', from: 'ann', to: '#team', sequence: 4 }));
  t.equal(await readByOthers(3), 3);
  t.equal(await readByOthers(4), 4);
  t.equal(await readByOthers(5), 4);
});

t.test('reader: keeps an amendment that arrives before the history with its message', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [entry({ lastSequence: 1, unread: 1, read: 0 })];
  await chat.reader.list();
  const answer = chat.hold();
  chat.messages = [message({ sequence: 1, text: 'tpyo' })];
  const opening = chat.reader.open('bob');
  const edited: AmendedEntry = {
    conversation: 'd:1:2',
    sequence: 1,
    revision: 1,
    index: 200,
    by: 'bob',
    text: 'typo',
    amendedMs: 1,
    editedMs: 1,
  };
  chat.tell({ ev: 'amended', ...edited });
  answer();
  await opening;
  t.same(chat.texts('d:1:2'), ['typo']);
});

t.test('reader: reports the old and new name of a renamed group, which stays open', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [team];
  await chat.reader.list();
  await chat.reader.open('#team');
  chat.conversations = [{ ...team, name: '#crew' }];
  await chat.deliver?.(message({ conversation: 'g:1', to: '#crew', sequence: 4 }));
  await chat.reader.list();
  t.same(chat.heard, ['#team → #crew'], 'also if a message has the new name first');
  t.equal(chat.store.state.openId, 'g:1');
  await chat.reader.open('#team');
  t.same(chat.heard.at(-1), 'stranger #team', 'the old name is unknown');
  t.equal(chat.store.state.openId, null);
});

t.test('reader: creates no conversation for the address of a group that the user is not in', async (t) => {
  const chat = new ChatSession();
  await chat.reader.open('#team');
  t.equal(chat.store.state.openId, 'to:#team', 'the list is not loaded yet');
  chat.conversations = [entry()];
  await chat.reader.list();
  t.same(chat.heard, ['stranger #team']);
  t.same([...chat.store.state.conversations.keys()].sort(), ['d:1:2', 'to:#lobby']);
  await chat.reader.open('carl');
  t.equal(chat.store.state.openId, 'to:carl', 'a new conversation with a user is opened by name');
});

t.test('reader: messages are loaded anew after the user has left a group and joined it again', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [team];
  chat.messages = [message({ conversation: 'g:1', sequence: 3, text: 'before' })];
  await chat.reader.list();
  await chat.reader.open('#team');
  chat.messages = [message({ conversation: 'g:1', sequence: 3, text: 'edited' })];
  for (const [user, text] of [
    ['bob', 'before'],
    ['ann', 'edited'],
  ] as const) {
    chat.tell({ ev: 'group', kind: 'joined', conversation: 'g:1', group: 'team', user });
    await settle();
    t.same(chat.texts('g:1'), [text]);
  }
});

t.test(
  'reader: a confirmed message that is never delivered leaves the outbox with the next list',
  async (t) => {
    const chat = new ChatSession();
    const sent = {
      to: '#team',
      body: { kind: 'text', text: 'hi', replyTo: null },
      madeMs: 0,
      number: 1,
      claimed: null,
    } as const;
    const waiting = { ...sent, key: 'b', state: { kind: 'sent' } } as const;
    chat.store.set({
      outbox: [
        { ...sent, key: 'a', state: { kind: 'committed', conversation: 'g:1', sequence: 1 } },
        waiting,
      ],
    });
    await chat.reader.list();
    t.same(chat.store.state.outbox, [waiting]);

    chat.conversations = [team];
    const listing = chat.reader.list();
    const confirmed = [3, 4].map(
      (sequence) =>
        ({
          ...sent,
          key: `${sequence}`,
          state: { kind: 'committed', conversation: 'g:1', sequence },
        }) as const,
    );
    chat.store.set({ outbox: confirmed });
    await listing;
    t.same(
      chat.store.state.outbox,
      confirmed.slice(1),
      'also if it is confirmed meanwhile, and the list has it',
    );
  },
);

t.test('reader: leaving a group discards its messages, since the page may miss the next join', async (t) => {
  for (const kind of ['left', 'removed'] as const) {
    const chat = new ChatSession();
    chat.deliver?.(message({ conversation: 'g:1', to: '#team' }));
    t.equal(chat.texts('g:1').length, 1);
    chat.tell({ ev: 'group', kind, conversation: 'g:1', group: 'team', user: 'ann' });
    t.same(chat.texts('g:1'), [], kind);
  }
});

t.test('reader: the first list of a session repeats the read marks that the cluster lacks', async (t) => {
  const [previous, chat] = [new ChatSession(), new ChatSession()];
  previous.conversations = [entry({ read: 3, unread: 0 }), team];
  await previous.reader.list();
  chat.store.set(previous.store.state);
  chat.conversations = [entry(), team];
  await chat.reader.list();
  await chat.reader.list();
  t.same(chat.heard, ['read d:1:2 3']);
});

t.test('reader: messages that retention has removed leave the page with the next list', async (t) => {
  const chat = new ChatSession();
  const open = () => chat.store.state.conversations.get('d:1:2');
  chat.conversations = [entry()];
  chat.messages = [message(), message({ sequence: 2 }), message({ sequence: 3, thread: 1, replyTo: 1 })];
  await chat.reader.list();
  const answer = chat.hold();
  const outdated = chat.reader.open('bob');
  chat.answer = Promise.resolve();
  chat.conversations = [entry({ firstSequence: 3, read: 2, unread: 1 })];
  await chat.reader.list();
  answer();
  await outdated;
  t.same(open()?.window.messages, [message({ sequence: 3, replyTo: 1 })], 'a reply outlives its thread');
  t.match(open(), { unread: 1, marker: 3, window: { hasOlder: false } });
  await chat.reader.list();
  t.same(chat.heard, ['expired']);
  chat.conversations = [entry({ firstSequence: 4, read: 3, unread: 0 })];
  await chat.reader.list();
  t.same([chat.texts('d:1:2'), chat.unread('d:1:2')], [[], 0]);
});

t.test('reader: if all shown messages of the past have expired, the newest are loaded', async (t) => {
  const chat = new ChatSession();
  chat.conversations = [entry({ lastSequence: 500 })];
  chat.messages = [message()];
  await chat.reader.list();
  await chat.reader.open('bob');
  chat.conversations = [entry({ firstSequence: 500, lastSequence: 500, read: 499, unread: 1 })];
  chat.messages = [message({ sequence: 500 })];
  await chat.reader.list();
  await settle();
  t.same(chat.texts('d:1:2'), ['text 500']);
  t.match(chat.store.state.conversations.get('d:1:2')?.window, { hasOlder: false, hasNewer: false });
});

t.test('reader: an expiry elsewhere does not cancel the load of the open conversation', async (t) => {
  const chat = new ChatSession();
  const direct = entry({ lastSequence: 500, unread: 499 });
  chat.conversations = [direct, team];
  await chat.reader.list();
  chat.store.update((state) =>
    changeConversation(state, 'd:1:2', (known) => ({ ...known, window: emptyWindow })),
  );
  chat.messages = [message({ sequence: 2 })];
  const answer = chat.hold();
  const opening = chat.reader.open('bob');
  chat.answer = Promise.resolve();
  chat.messages = [];
  chat.conversations = [direct, { ...team, firstSequence: 2 }];
  await chat.reader.list();
  answer();
  await opening;
  t.same(chat.texts('d:1:2'), ['text 2']);
});

t.test('reader: a conversation that was opened during an outage is loaded after the next list', async (t) => {
  const chat = new ChatSession();
  const newer = Array.from({ length: 50 }, (_, at) =>
    entry({ conversation: `d:1:${at + 3}`, name: `u${at}` }),
  );
  chat.conversations = [...newer, entry({ lastIndex: 0 })];
  await chat.reader.list();
  chat.messages = null;
  await chat.reader.open('bob');
  await chat.reader.list();
  await settle();
  chat.messages = [message(), message({ sequence: 2 }), message({ sequence: 3 })];
  await chat.reader.list();
  await settle();
  t.same(chat.texts('d:1:2'), ['text 1', 'text 2', 'text 3']);
  chat.messages = [message({ text: 'loaded again' })];
  await chat.reader.list();
  await settle();
  t.equal(chat.texts('d:1:2')[0], 'text 1', 'and then no more');
});
