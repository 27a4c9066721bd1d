import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import t from 'tap';
import { type Command, sinceFormat } from '../../../src/chat/commands/registry.ts';
import { said, textTo, World } from '../support/world.ts';

/** Ids on both sides of 10, whose rows are stored in another order than that of the numbers. */
const [ann, bob, cy, dan] = [8, 9, 10, 11];
const names = ['ann', 'bob', 'cy', 'dan'];
const [name, conversation] = ['team', 'g:12'];
const codeHash = 'c'.repeat(64);

function team(format = 5): World {
  const world = new World();
  Object.assign(world, { format, index: 7 });
  for (const user of names) world.register(user);
  world.raw({ kind: 'create-group', name, passwordHash: null }, ann);
  for (const member of names.slice(1)) world.raw({ kind: 'add-member', name, member }, ann);
  world.raw(textTo('#team', 'root'), ann);
  return world;
}

const message = (sequence: number) => ({ conversation, sequence, index: 16, from: ann });
const reply = (replyTo: number, to = '#team'): Command => ({
  ...textTo(to, 'reply'),
  replyTo,
  thread: { rootAuthor: ann, mentioned: [cy] },
});

t.test('moderators: manage members and messages, but not the group or each other', async (t) => {
  const world = team();
  t.equal(said(world.raw({ kind: 'describe-group', name, topic: 'x' }, cy)), 'DENIED');
  for (const member of ['cy', 'dan'])
    world.raw({ kind: 'set-moderator', name, member, isModerator: true }, ann);
  const cases: [Command, string][] = [
    [{ kind: 'describe-group', name, topic: 'x' }, 'group-changed'],
    [{ kind: 'describe-group', name, topic: 'two\nlines' }, 'BAD_REQUEST'],
    [{ kind: 'delete-message', message: message(1) }, 'amended'],
    [{ kind: 'remove-member', name, member: 'dan' }, 'DENIED'],
    [{ kind: 'remove-member', name, member: 'ann' }, 'DENIED'],
    [{ kind: 'set-moderator', name, member: 'bob', isModerator: true }, 'DENIED'],
    [{ kind: 'set-group-private', name, isPrivate: true }, 'DENIED'],
    [{ kind: 'delete-group', name }, 'DENIED'],
  ];
  for (const [command, answer] of cases) t.equal(said(world.raw(command, cy)), answer, command.kind);
  world.raw({ kind: 'leave-group', name }, ann);
  t.equal(world.machine.groupByName(name)?.owner, cy, 'the first moderator inherits the group');
});

t.test('links: end with their time, and when somebody is removed', async (t) => {
  const world = team();
  const create = () => world.raw({ kind: 'create-group-link', name, codeHash, lifetimeMs: 1_000 }, ann);
  const enter = () => said(world.raw({ kind: 'join-by-link', conversation, codeHash }, bob));
  create();
  world.raw({ kind: 'remove-member', name, member: 'bob' }, ann);
  t.equal(enter(), 'INVITATION_INVALID');
  create();
  world.clusterMs += 1_000;
  t.equal(enter(), 'INVITATION_INVALID');
  create();
  t.equal(enter(), 'group-changed');
});

t.test('links: end when access to the group narrows', async (t) => {
  const narrowing: Command[] = [
    { kind: 'leave-group', name },
    { kind: 'set-moderator', name, member: 'cy', isModerator: false },
    { kind: 'set-group-private', name, isPrivate: true },
    { kind: 'set-group-password', name, passwordHash: 'h' },
  ];
  for (const command of narrowing) {
    const world = team();
    world.raw({ kind: 'create-group-link', name, codeHash, lifetimeMs: 1_000 }, ann);
    world.raw({ kind: 'leave-group', name }, bob);
    t.equal(world.machine.details.of(conversation).links.length, 1);
    world.raw(command, ann);
    t.equal(
      said(world.raw({ kind: 'join-by-link', conversation, codeHash }, bob)),
      'INVITATION_INVALID',
      command.kind,
    );
  }
});

t.test('bots: post for a new owner only after that owner has resumed them', async (t) => {
  const world = team();
  const bot = { command: null, description: '', form: 'conclave' } as const;
  world.raw({ kind: 'create-hook', to: '#team', name: 'bot', url: 'https://example.org', bot }, ann);
  const hook = world.index;
  world.raw({ kind: 'leave-group', name }, ann);
  const post = () => said(world.raw({ kind: 'post-to-hook', hook, text: 'hi' }, bob));
  t.equal(post(), 'UNKNOWN_HOOK');
  world.raw({ kind: 'resume-hook', hook }, bob);
  t.equal(post(), 'sent');
});

t.test('format 4: keeps its rule for names and gets no new rows', async (t) => {
  const world = team(4);
  for (const user of ['eli.k', 'a'.repeat(21)]) {
    const command = { kind: 'register', name: user, passwordHash: 'h' } as const;
    t.equal(sinceFormat(command), 5);
    t.equal(said(world.raw(command)), 'BAD_NAME');
  }
  world.raw({ kind: 'remove-member', name, member: 'bob' }, ann);
  world.raw({ kind: 'delete-message', message: message(1) }, ann);
  world.raw({ kind: 'delete-account', name: 'ann' }, ann);
  world.store();
  t.strictSame(
    [...world.rows.keys()].filter((key) => /^[A-Z]/.test(key)),
    [],
  );
});

t.test('retention: takes pins and threads with their message, and leaves later replies', async (t) => {
  const world = team();
  const retain = { kind: 'retain', conversation, defaultMs: 86_400_000 } as const;
  world.raw({ kind: 'pin', message: message(1), pinned: true }, bob);
  world.raw(retain);
  world.clusterMs += 2 * retain.defaultMs;
  world.raw(reply(1), bob);
  const { threads, details } = world.machine;
  t.strictSame([threads.rootOf(conversation, 2), details.of(conversation).pins.length], [1, 1]);
  world.raw(retain);
  t.strictSame([threads.rootOf(conversation, 2), details.of(conversation).pins.length], [undefined, 0]);
  t.has(world.history(conversation), [{ sequence: 2, replyTo: 1 }]);
  t.equal(said(world.raw(reply(1), bob)), 'UNKNOWN_MESSAGE');
});

const commands: Command[] = [
  ...[1, 2, 3].flatMap((sequence): Command[] => [
    ...['#team', 'bob', '#dm-17'].flatMap((to) => [textTo(to, 'x'), reply(sequence, to)]),
    { kind: 'pin', message: message(sequence), pinned: true },
    { kind: 'mark-thread', conversation, sequence, read: 4, follow: sequence > 1 },
  ]),
  ...[conversation, 'lobby', 'd:8:9', 'g:17'].map(
    (id): Command => ({ kind: 'set-preferences', conversation: id, change: { notify: 'none' } }),
  ),
  { kind: 'open-conversation', users: ['ann', 'bob', 'cy'] },
  { kind: 'leave-group', name: 'dm-17' },
  { kind: 'leave-group', name },
  { kind: 'delete-group', name },
  { kind: 'set-moderator', name, member: 'cy', isModerator: true },
  { kind: 'set-group-private', name, isPrivate: true },
  { kind: 'delete-message', message: message(2) },
  { kind: 'delete-account', name: 'cy' },
  { kind: 'set-picture', picture: '/9j/AAAA' },
  { kind: 'set-status', text: 'away' },
];

t.test(
  'restarts: change no answer, event or row, and deleting everybody leaves nothing behind',
  async (t) => {
    const step = fc.tuple(fc.constantFrom(...commands), fc.constantFrom(ann, bob, cy, dan), fc.boolean());
    const property = fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), async (steps) => {
      const [steady, restarted] = [team(), team()];
      for (const world of [steady, restarted]) world.raw({ kind: 'open-conversation', users: names }, ann);
      for (const [command, account, restarts] of steps) {
        deepStrictEqual(restarted.raw(command, account), steady.raw(command, account));
        if (restarts) await restarted.reload();
        deepStrictEqual(restarted.machine.digest(), steady.machine.digest());
      }
      for (const [at, user] of names.entries())
        restarted.raw({ kind: 'delete-account', name: user }, ann + at);
      restarted.store();
      deepStrictEqual(
        [...restarted.rows.keys(), ...restarted.streams.keys()].filter((key) => !key.startsWith('x/')),
        [],
      );
    });
    await t.resolves(fc.assert(property, { seed: 5, numRuns: 60 }));
  },
);
