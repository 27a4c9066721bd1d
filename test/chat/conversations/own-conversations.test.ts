import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { textTo, World } from '../support/world.ts';

const people = 80;

/** The ids that are listed for each account, and those of the conversations that include it. */
function listedAndIncluding({ machine }: World, accounts: readonly number[]) {
  const all = [...machine.conversationIds()].filter((id) => id !== 'lobby').sort();
  return {
    listed: accounts.map((account) => [...machine.conversationsOf(account)].map(({ id }) => id).sort()),
    including: accounts.map((account) => all.filter((id) => machine.conversation(id)?.includes(account))),
  };
}

t.test('an account lists exactly its conversations, through changes and restarts', async (t) => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = seededRandom(seed);
    const world = new World();
    const accounts = Array.from({ length: people }, (_, at) => world.register(`person${at}`));
    for (let step = 1; step <= 3_000; step++) {
      const [who, name, action] = [random.below(people), `group${random.below(20)}`, random.below(200)];
      const actor = accounts[who];
      if (action < 110)
        world.raw({ kind: 'join-group', name, seen: null, create: true, passwordHash: null }, actor);
      else if (action < 150) world.raw({ kind: 'leave-group', name }, actor);
      else if (action < 195) world.raw(textTo(`person${random.below(people)}`, 'text'), actor);
      else if (action < 199)
        world.raw({ kind: 'delete-group', name }, world.machine.groupByName(name)?.owner ?? actor);
      else world.raw({ kind: 'delete-account', name: `person${who}` }, actor);
      if (step % 1_000 === 500) await world.reload();
      if (step % 500 > 0) continue;
      const { listed, including } = listedAndIncluding(world, accounts);
      t.ok(listed.flat().length > 2 * people, 'there are conversations to list');
      t.strictSame(listed, including, `seed ${seed}, step ${step}`);
    }
  }
});
