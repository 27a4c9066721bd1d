import t from 'tap';
import { mentionsIn } from '../../../src/gateway/requests/mentions.ts';
import { World } from '../../chat/support/world.ts';
import { startNodes } from '../../harness/gateway.ts';
import { type Frame, NativeClient } from '../../harness/native-client.ts';

const { nodes, stop } = await startNodes(2);
t.teardown(stop);
const join = (user: string, node: number) => NativeClient.join(nodes[node]?.httpPort ?? 0, user);
const [ann, bob, eve] = [await join('ann', 0), await join('bob.k', 1), await join('eve', 1)];

async function groupOfTwo(group: string, extra: Frame = {}): Promise<unknown> {
  const { value } = await ann.change({ op: 'create-group', group, ...extra });
  await ann.change({ op: 'add-member', group, user: 'bob.k' });
  await ann.change({ op: 'send', to: `#${group}`, text: 'root' });
  return (value as Frame).conversation;
}

t.test('private groups: outsiders get the same answers as for a group that does not exist', async (t) => {
  const id = await groupOfTwo('board', { private: true, password: 'secret' });
  async function answers(group: string, conversation: unknown): Promise<readonly string[]> {
    const [to, message] = [`#${group}`, { conversation, sequence: 1 }];
    const changes: Frame[] = [
      ...['join-group', 'leave-group', 'delete-group', 'describe-group', 'revoke-group-links'].map((op) => ({
        op,
        group,
      })),
      ...['add-member', 'remove-member', 'transfer-group'].map((op) => ({ op, group, user: 'eve' })),
      ...['pin', 'mark-thread', 'delete-message'].map((op) => ({ op, ...message })),
      { op: 'join-group', group, password: 'secret' },
      { op: 'visit-group', group, entering: true },
      { op: 'send', to, text: 'x' },
      { op: 'send', to, text: 'x', thread: 1 },
      { op: 'create-hook', to, name: 'ci' },
      { op: 'set-preferences', conversation },
      { op: 'join-by-link', conversation, code: '0'.repeat(32) },
    ];
    const reads: Frame[] = [
      { op: 'members', group },
      { op: 'history', with: to, limit: 1 },
      { op: 'history', with: conversation, limit: 1 },
      { op: 'pins', conversation },
      { op: 'unread-mention', conversation },
      { op: 'thread', ...message },
      { op: 'typing', with: to },
    ];
    const codes = [];
    for (const request of changes) codes.push(`${request.op} ${(await eve.change(request)).code}`);
    for (const request of reads) codes.push(`${request.op} ${(await eve.query(request)).code}`);
    return codes;
  }
  const hidden = await answers('board', id);
  t.strictSame(hidden, await answers('nothing', 'g:999999'));
  t.notMatch(hidden.join(), /undefined|BAD_REQUEST/);
  await eve.query({ op: 'groups' });
  t.notMatch(JSON.stringify(eve.received), 'board');
});

t.test(
  'threads: replies keep their order among other messages, and are unread in their thread only',
  async (t) => {
    const conversation = await groupOfTwo('team');
    await ann.change({ op: 'add-member', group: 'team', user: 'eve' });
    const to = '#team';
    await bob.change({ op: 'send', to, text: 'ask @eve.', thread: 1 });
    t.has(await ann.next(({ text }) => text === 'ask @eve.'), { sequence: 2, thread: 1, replyTo: 1 });
    t.has(await bob.query({ op: 'conversations' }), { value: { conversations: [{ read: 0, unread: 1 }] } });
    bob.send([
      { op: 'send', to, text: 'nested', thread: 2, n: 100, low: 1 },
      { op: 'send', to, text: 'plain', n: 101, low: 1 },
    ]);
    t.has(await ann.next(({ text }) => text === 'nested'), { sequence: 3, thread: 1, replyTo: 1 });
    await ann.next(({ text }) => text === 'plain');
    for (const follower of [ann, eve]) {
      t.has(await follower.query({ op: 'threads' }), { value: { threads: [{ unread: 2 }] } });
    }
    const single = { op: 'threads', conversation, sequence: 1 };
    t.strictSame((await ann.query(single)).value, (await ann.query({ op: 'threads' })).value);
    t.strictSame((await ann.query({ ...single, sequence: 4 })).value, { op: 'threads', threads: [] });
    t.has(await ann.query({ op: 'threads', conversation }), { code: 'BAD_REQUEST' });
    t.has(await ann.query({ op: 'conversations' }), {
      value: { conversations: [{ unread: 1, firstUnread: 4 }] },
    });
    await ann.change({ op: 'mark-thread', conversation, sequence: 1, follow: false });
    await eve.change({ op: 'send', to, text: 'more', thread: 1 });
    await eve.change({ op: 'leave-group', group: 'team' });
    for (const former of [ann, eve]) {
      t.strictSame((await former.query({ op: 'threads' })).value, { op: 'threads', threads: [] });
      t.strictSame((await former.query(single)).value, { op: 'threads', threads: [] });
    }
    for (const [asker, names] of [
      [ann, [to]],
      [eve, []],
    ] as const) {
      const { conversations } = Object((await asker.query({ op: 'conversations', conversation })).value);
      t.same(
        conversations.map(({ name }: { name: string }) => name),
        names,
      );
    }
    t.has(await ann.change({ op: 'send', to, text: 'x', thread: 99 }), { code: 'UNKNOWN_MESSAGE' });
    t.has(await ann.change({ op: 'send', to, text: 'x', thread: 1, replyTo: 2 }), { code: 'BAD_REQUEST' });
  },
);

t.test('changes: each reaches exactly those whom it concerns', async (t) => {
  const conversation = await groupOfTwo('news');
  await ann.change({ op: 'describe-group', group: 'news', topic: 'Today' });
  await ann.change({ op: 'pin', conversation, sequence: 1 });
  await ann.change({ op: 'set-preferences', conversation, favourite: true });
  bob.send({ op: 'read', conversation, sequence: 1 });
  await bob.next(({ what }) => what === 'read');
  await ann.change({ op: 'set-status', text: 'done' });
  const seen = [];
  for (const client of [ann, bob, eve]) {
    t.has(await client.next(({ what }) => what === 'person'), {
      person: { name: 'ann', statusText: 'done' },
    });
    seen.push(
      client.received
        .filter((frame) => frame.conversation === conversation)
        .flatMap(({ what }) => what ?? []),
    );
  }
  t.strictSame(seen, [['group', 'pin', 'preferences'], ['group', 'pin', 'read'], []]);
});

t.test('mentions: are whole names outside code and addresses', async (t) => {
  const world = new World();
  const [short, long] = [world.register('ann'), world.register('ann.lee')];
  const cases = {
    'hi @Ann.': [short],
    '@ann.lee, @ann': [long, short],
    '@ann/@ann.lee': [short, long],
    'https://example.org/?to=@all иван@ann joe_@ann': [],
    '@ann.lee/@ann': [long, short],
    'example.org/@ann (www.example.org/@all)': [],
    'ann: look': [short],
    '交给＠ann处理': [short],
    '@anna x@ann `@ann` https://example.org/@ann': [],
  };
  for (const [text, accounts] of Object.entries(cases)) {
    t.strictSame(mentionsIn(world.machine, text), { accounts, all: false }, text);
  }
  t.ok(mentionsIn(world.machine, '@all!').all);
  t.notOk(mentionsIn(world.machine, 'all: @allen').all);
});
