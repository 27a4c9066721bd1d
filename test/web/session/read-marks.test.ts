/** What counts as read, and where the marker for new messages is. */
import t from 'tap';
import { settle } from '../../harness/virtual-clock.ts';
import { entry, message } from '../model/samples.ts';
import { ChatSession, team } from './reader-session.ts';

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

t.test('reader: a count stays an estimate until a list has all that the page knows', async (t) => {
  const current = { lastSequence: 9, read: 5, unread: 2 };
  for (const outdated of [
    { lastSequence: 9, read: 1, unread: 6 },
    { lastSequence: 8, read: 5, unread: 1 },
  ]) {
    const chat = new ChatSession();
    const shown = () => [chat.unread('d:1:2'), chat.reader.hasEstimatedCounts];
    chat.conversations = [entry({ lastSequence: 9, read: 1, unread: 6 })];
    chat.messages = [message({ sequence: 9 })];
    await chat.reader.list();
    t.same(shown(), [6, false]);
    chat.conversations = [entry(outdated)];
    chat.tell({ ev: 'changed', what: 'read', conversation: 'd:1:2', sequence: 5 });
    t.same(shown(), [4, true], 'the request may fail');
    await settle();
    t.same(shown(), [4, true], JSON.stringify(outdated));
    chat.conversations = [entry(current)];
    await chat.reader.list();
    t.same(shown(), [2, false]);
  }
});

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
