/** Export and import carry private groups, topics, moderators, pins, threads, profiles and preferences. */
import t from 'tap';
import { pictureStream } from '../../../src/chat/accounts/profiles.ts';
import { formatOf } from '../../../src/chat/commands/proposal-codec.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { exported, importInto, importLines, targetOf } from '../../harness/transfer.ts';
import { act, groupOf, idOf, messageOf } from './support/state.ts';

const picture = 'iVBORw0KGgoAAAAA';
const preferences = { notify: 'none', favourite: true, section: 'Work', hiddenAt: 9, unreadFrom: 1 } as const;

function populatedWorld(): World {
  const world = new World();
  for (const name of ['kim', 'jo', 'ida.g', 'gone']) world.register(name);
  act(
    world,
    'ida.g',
    { kind: 'create-group', name: 'board', passwordHash: null, visibility: 'private' },
    { kind: 'add-member', name: 'board', member: 'jo' },
    { kind: 'add-member', name: 'board', member: 'gone' },
    { kind: 'set-moderator', name: 'board', member: 'jo', isModerator: true },
    { kind: 'describe-group', name: 'board', topic: 'Money', description: 'Two\nlines' },
    { kind: 'set-status', text: 'away', emoji: '🌴', quietUntilMs: 5 },
    { kind: 'set-picture', picture },
    { kind: 'open-conversation', users: ['jo', 'kim'] },
    { ...textTo('#board', ''), body: { kind: 'text', text: 'waves', manner: 'action' } },
    textTo('jo', 'psst'),
  );
  const [ida, jo] = [idOf(world, 'ida.g'), idOf(world, 'jo')];
  act(world, 'jo', { ...textTo('#board', 'reply'), replyTo: 1, thread: { rootAuthor: ida, mentioned: [] } });
  act(
    world,
    'gone',
    { ...textTo('#board', 'quote'), replyTo: 1 },
    { kind: 'pin', message: messageOf(world, 'board', 2), pinned: true },
    { kind: 'delete-account', name: 'gone' },
  );
  act(world, 'jo', { kind: 'pin', message: messageOf(world, 'board', 1), pinned: true });
  for (const conversation of [
    groupOf(world, 'board').id,
    'lobby',
    world.machine.directConversation(ida, jo),
  ]) {
    act(world, 'jo', { kind: 'set-preferences', conversation, change: preferences });
  }
  return world;
}

t.test('export: another cluster has the same settings, and exports the same bytes', async (t) => {
  const lines = await exported(populatedWorld());
  const world = new World();
  for (const round of ['first', 'repeated']) t.same((await importInto(world, lines)).problems, [], round);
  await world.reload();
  t.equal(JSON.stringify(await exported(world), null, 1), JSON.stringify(lines, null, 1));
  const { machine } = world;
  const [ida, jo, { id }] = [idOf(world, 'ida.g'), idOf(world, 'jo'), groupOf(world, 'board')];
  t.match(machine.groups(), [
    { visibility: 'private', owner: ida },
    { visibility: 'unnamed', memberCount: 3 },
  ]);
  t.match(machine.details.of(id), {
    topic: 'Money',
    topicBy: ida,
    description: 'Two\nlines',
    moderators: [jo],
    pins: [{ sequence: 2 }, { sequence: 1, by: jo }],
  });
  t.same(machine.threads.of(id, 1)?.replies, [2]);
  t.same(
    new Map(machine.threads.of(id, 1)?.followers.map(({ account, read }) => [account, read])),
    new Map([
      [ida, 1],
      [jo, 2],
    ]),
  );
  t.match(messageOf(world, 'board', 1).body, { manner: 'action' });
  t.match(machine.profiles.of(ida), { statusText: 'away', statusEmoji: '🌴', quietUntilMs: 5 });
  t.equal(
    new TextDecoder().decode(world.streams.get(pictureStream(machine.profiles.of(ida).picture))?.[0]),
    picture,
  );
  for (const conversation of [id, 'lobby', machine.directConversation(ida, jo)])
    t.same(machine.preferences.of(jo, conversation), preferences);
});

t.test('import: a cluster of format 4 takes nothing of a private group', async (t) => {
  const world = new World();
  const { send } = targetOf(world, {
    proposeOwn: async (command) => ({
      kind: 'applied',
      index: 0,
      result: formatOf(command) > 4 ? { ok: false, code: 'BAD_REQUEST' } : world.raw(command).result,
    }),
  });
  const { accepted } = await importLines(await exported(populatedWorld()), send);
  t.same(accepted, { account: 2, 'deleted-account': 1 });
});

t.test('import: refuses a message whose sequence another one has here, with its deletion', async (t) => {
  const [source, world] = [new World(), new World()];
  world.clusterMs = 1_000;
  world.raw(textTo('#lobby', 'here'), world.register('jo'));
  source.raw(textTo('#lobby', 'there'), source.register('ida'));
  for (const message of source.history('lobby')) act(source, 'ida', { kind: 'delete-message', message });
  const { problems } = await importInto(world, await exported(source));
  t.match(problems, [/message #lobby 1: Another message has this sequence/, /amended #lobby 1/]);
  t.equal(world.machine.amended('lobby', 1), undefined);
});

t.test('import: refuses times that no date can show', async (t) => {
  const source = populatedWorld();
  act(source, 'jo', { kind: 'edit-message', message: messageOf(source, 'board', 2), text: 'edited' });
  const lines = await exported(source);
  for (const field of ['sentMs', 'editedMs', 'createdMs', 'topicMs', 'pinnedMs']) {
    const world = new World();
    const { problems } = await importInto(
      world,
      lines.map((line) => (field in line ? { ...line, [field]: 9e15 } : line)),
    );
    t.match(problems[0], `${field} is 9000000000000000, which is after the year 9999`);
    t.notMatch(JSON.stringify(await exported(world)), '9000000000000000');
  }
});
