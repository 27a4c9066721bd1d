import t from 'tap';
import {
  applyMessage,
  type Conversations,
  newConversation,
  withMarker,
} from '../../../src/web/model/conversations.ts';
import { mergeMessages } from '../../../src/web/model/threads.ts';
import { buildRows } from '../../../src/web/model/timeline.ts';
import { LateChanges } from '../../../src/web/session/late-changes.ts';
import { message, outboxEntry } from './samples.ts';

const reply = (sequence: number, from = 'bob') =>
  message({ sequence, from, to: from === 'ann' ? 'bob' : 'ann', thread: 1, replyTo: 1 });
const arrivals = [
  message({ from: 'ann', to: 'bob' }),
  reply(2),
  message({ sequence: 3 }),
  reply(4, 'ann'),
  reply(4, 'ann'),
];
const list = arrivals.reduce<Conversations>(
  (known, each) => applyMessage(known, { message: each, me: 'ann', isSeen: false, isMentioned: false }),
  new Map(),
);
const conversation = withMarker(list.get('d:1:2') ?? newConversation('bob'));

t.test(
  'threads: replies count once at their root, and leave the unread messages of the conversation alone',
  async (t) => {
    t.has(conversation.window.messages[0]?.replies, { count: 2, last: 4, users: ['bob', 'ann'] });
    t.has(conversation, { unread: 1, marker: 3 });
  },
);

t.test('threads: replies, also unconfirmed ones, are rows of their thread only', async (t) => {
  const outbox = [outboxEntry({ key: 'A' }), outboxEntry({ key: 'B', thread: 1 })];
  const keys = (thread: number | null) =>
    buildRows({ ...conversation, marker: 2 }, outbox, 'ann', () => 0, null, thread)
      .map(({ key }) => key)
      .join(' ');
  t.equal(keys(null), 'start d1 m1 unread m3 oA');
  t.equal(keys(1), 'd1 m1 replies unread m2 m4 oB');
});

t.test('threads: the number of replies is right before they are loaded', async (t) => {
  const window = { ...conversation.window, messages: conversation.window.messages.slice(0, 1) };
  t.has(buildRows({ ...conversation, window }, [], 'ann', () => 0, null, 1).at(-1), { count: 2 });
});

t.test('threads: an older response undoes neither an edit nor a reply', async (t) => {
  const edited = { ...reply(2), revision: 1 };
  t.same(mergeMessages([edited, reply(5)], [message(), reply(2)]), [message(), edited, reply(5)]);
  const changes = new LateChanges();
  const loading = changes.applyTo(() =>
    Promise.resolve({ kind: 'receipt', value: { op: 'history', messages: [message()] } }),
  );
  changes.addReply(reply(2));
  changes.addReply({ ...reply(3), conversation: 'g:9' });
  t.equal((await loading)?.[0]?.replies?.count, 1);
});

t.test('threads: a request is repeated if changes were skipped meanwhile', async (t) => {
  const changes = new LateChanges();
  const versions = [message({ text: 'old' }), message({ text: 'new' })];
  const loading = changes.applyTo(async () => ({
    kind: 'receipt',
    value: { op: 'history', messages: versions.splice(0, 1) },
  }));
  changes.addUnknown();
  t.equal((await loading)?.[0]?.text, 'new');
});
