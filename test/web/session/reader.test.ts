/** Races between answers, events and user actions: an outdated answer must not undo newer information. */
import t from 'tap';
import type { AmendedEntry } from '../../../src/protocol/requests.ts';
import { changeConversation } from '../../../src/web/model/app-state.ts';
import { emptyWindow } from '../../../src/web/model/message-window.ts';
import { settle } from '../../harness/virtual-clock.ts';
import { entry, message } from '../model/samples.ts';
import { ChatSession, team } from './reader-session.ts';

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
