import t from 'tap';
import type { MessageEntry } from '../../../src/protocol/requests.ts';
import {
  applyMessage,
  applyProgress,
  applyReadMark,
  type Conversations,
  findByAddress,
  mergeList,
  newConversation,
  replaceConversation,
  sortConversations,
  withMarker,
} from '../../../src/web/model/conversations.ts';
import { statusOfEntry, statusOfMessage } from '../../../src/web/model/message-status.ts';
import { entry, message } from './samples.ts';

const none: Conversations = new Map();

function take(known: Conversations, told: MessageEntry, isSeen = false): Conversations {
  const isMentioned = told.text.includes('@ann');
  return applyMessage(known, { message: told, me: 'ann', isSeen, isMentioned });
}

t.test('conversations: a new message counts as unread and moves its conversation to the top', async (t) => {
  const team = entry({ conversation: 'g:1', kind: 'group', name: '#team', lastIndex: 500 });
  const listed = mergeList(none, [entry(), team]);
  t.same(
    sortConversations(listed).map(({ name }) => name),
    ['#team', 'bob', '#lobby'],
  );
  const told = take(listed, message({ sequence: 4, index: 501, text: '@ann look' }));
  const bob = findByAddress(told, 'BOB');
  t.equal(bob?.unread, 3);
  t.equal(bob?.isMentioned, true);
  t.equal(sortConversations(told)[0]?.name, 'bob');
  t.equal(
    findByAddress(take(told, message({ sequence: 4, index: 501 })), 'bob')?.unread,
    3,
    'a repeated message is counted once',
  );
});

t.test('conversations: messages that the user sees or answers count as read', async (t) => {
  const listed = mergeList(none, [entry()]);
  t.equal(findByAddress(take(listed, message({ sequence: 4 }), true), 'bob')?.unread, 0);
  const answered = take(listed, message({ sequence: 4, from: 'ann', to: 'bob' }));
  t.equal(findByAddress(answered, 'bob')?.unread, 0, 'sending a message marks all earlier ones as read');
  const bob = findByAddress(listed, 'bob') ?? newConversation('bob');
  t.equal(applyReadMark(bob, 3).unread, 0);
  t.equal(withMarker(bob).marker, 2, 'the marker is at the first unread message');
  t.equal(withMarker(applyReadMark(bob, 3)).marker, null);
});

t.test(
  'conversations: a conversation started on this page gets its id from its first message or from the list',
  async (t) => {
    const begun = replaceConversation(none, newConversation('bob'));
    const told = take(begun, message({ from: 'ann', to: 'bob' }));
    t.same([...told.keys()], ['d:1:2']);
    t.equal(told.get('d:1:2')?.window.messages.length, 1);
    const listed = mergeList(begun, [entry()]);
    t.same([...listed.keys()], ['d:1:2', 'to:#lobby'], 'the lobby is always listed');
    const typed = replaceConversation(none, newConversation('BOB'));
    t.same([...take(typed, message()).keys()], ['d:1:2'], 'in any letter case');
    t.same([...mergeList(begun, []).keys()], ['to:bob', 'to:#lobby'], 'it is kept without messages');
  },
);

t.test('conversations: a reloaded list shows which conversations have newer messages', async (t) => {
  const told = take(none, message({ sequence: 1 }));
  const listed = mergeList(told, [entry({ lastSequence: 5, unread: 4 })]);
  const bob = findByAddress(listed, 'bob');
  t.equal(bob?.window.hasNewer, true);
  t.equal(bob?.unread, 4);
  const withGroup = take(told, message({ conversation: 'g:1', to: '#team' }));
  t.same(
    [...mergeList(withGroup, []).keys()],
    ['d:1:2', 'to:#lobby'],
    'only a group that the list lacks is removed',
  );
});

t.test(
  'message status: committed, delivered, then read; an answer in a direct conversation also means read',
  async (t) => {
    const bob = findByAddress(mergeList(none, [entry()]), 'bob') ?? newConversation('bob');
    t.equal(statusOfMessage(bob, 2), 'read');
    t.equal(statusOfMessage(bob, 3), 'delivered');
    t.equal(statusOfMessage(bob, 4), 'committed');
    t.equal(statusOfMessage(applyProgress(bob, 'delivered', 4), 4), 'delivered');
    t.equal(statusOfMessage(applyProgress(bob, 'read', 4), 4), 'read');
    const answered = findByAddress(take(new Map([[bob.id, bob]]), message({ sequence: 4 })), 'bob');
    t.equal(answered === null ? null : statusOfMessage(answered, 3), 'read');
    t.equal(statusOfMessage({ others: null }, 1), 'committed');
  },
);

t.test(
  'message status: a sent message without an answer is shown as waiting while disconnected',
  async (t) => {
    t.equal(statusOfEntry({ kind: 'sent' }, true), 'sent');
    t.equal(statusOfEntry({ kind: 'sent' }, false), 'waiting');
    t.equal(statusOfEntry({ kind: 'unknown' }, false), 'unknown');
  },
);

t.test('conversations: a missed message that the list has counted still shows its mention', async (t) => {
  const missed = { message: message({ sequence: 2 }), me: 'ann', isSeen: false, isMentioned: true };
  const conversation = applyMessage(mergeList(new Map(), [entry()]), missed).get('d:1:2');
  t.has(conversation, { unread: 2, isMentioned: true });
  t.same(conversation?.window.messages, [], 'it is not taken for the newest one');
});

t.test('conversations: a reply in a thread is not unread because a read mark is late', async (t) => {
  const reply = message({ sequence: 2, thread: 1 });
  const seen = take(take(none, message({ sequence: 1 }), true), reply);
  t.equal(mergeList(seen, [entry({ lastSequence: 2, read: 0, unread: 1 })]).get('d:1:2')?.unread, 0);
  const unseen = take(take(none, message({ sequence: 1 })), reply).get('d:1:2');
  t.equal(unseen && applyReadMark(unseen, 1).unread, 0);
});
