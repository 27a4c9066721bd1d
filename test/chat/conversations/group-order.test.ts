import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { World } from '../support/world.ts';

const names = ['a', 'A', 'ab', 'Ab', 'a-b', 'a_b', 'B', 'b2', 'Z', '_', '0', 'zz'];

t.test('groups: the lists stay in order through changes and restarts', async (t) => {
  const random = seededRandom(1);
  const world = new World();
  const people = ['ann', 'bob', 'cat'].map((name) => world.register(name));
  const anyName = () => names[random.below(names.length)] ?? '';
  const commands: readonly (() => Command)[] = [
    () => ({ kind: 'join-group', name: anyName(), seen: null, create: true, passwordHash: null }),
    () => ({ kind: 'rename-group', name: anyName(), newName: anyName() }),
    () => ({ kind: 'set-group-private', name: anyName(), isPrivate: random.below(2) === 0 }),
    () => ({ kind: 'leave-group', name: anyName() }),
    () => ({ kind: 'delete-group', name: anyName() }),
  ];
  const accepted = new Set<string>();
  const wrong: number[] = [];
  for (let step = 0; step < 2_000; step++) {
    const command = commands[random.below(commands.length)]?.();
    if (command && world.raw(command, people[random.below(people.length)]).result.ok)
      accepted.add(command.kind);
    if (step % 100 === 99) await world.reload();
    const view = world.machine;
    const all = [...view.conversationIds()]
      .flatMap((id) => view.conversation(id) ?? [])
      .filter((conversation) => conversation.kind === 'group')
      .sort((a, b) => (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1));
    const [reader = null, after, count] = [people[random.below(4)], anyName(), 1 + random.below(5)];
    const page = all
      .filter((group) => group.isVisibleTo(reader) && group.name.toLowerCase() > after.toLowerCase())
      .slice(0, count);
    const [got, expected] = [
      [view.groups(), view.groupsVisibleTo(reader, after, count)],
      [all, page],
    ].map((lists) => lists.map((list) => list.map(({ id }) => id)).join(' '));
    if (got !== expected) wrong.push(step);
  }
  t.same(wrong, []);
  t.equal(accepted.size, commands.length);
});
