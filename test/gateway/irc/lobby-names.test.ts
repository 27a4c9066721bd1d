import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { LobbyNames, partAccounts } from '../../../src/gateway/irc/lobby-names.ts';

function setUp() {
  const users = new Map<number, string>();
  const counts = { lookups: 0 };
  const names = new LobbyNames({
    find(id) {
      counts.lookups += 1;
      return users.has(id) ? { id, name: `語${id}` } : undefined;
    },
    mask: ({ id, name }) => `${name}!${users.get(id)}`,
  });
  const enter = (id: number, user = 'u'): void => {
    users.set(id, user);
    names.update(id);
  };
  return { users, counts, names, enter };
}

t.test('lobby names: the lines list those who are online, and fit', async (t) => {
  const { users, names, enter } = setUp();
  const random = seededRandom(1);
  for (let round = 0; round < 12; round++) {
    for (let step = round % 2 === 0 ? 300 : 1; step > 0; step--) {
      const id = random.below(4 * partAccounts);
      if (random.below(4) > 0) enter(id, `u${round}`);
      else if (users.delete(id)) names.remove(id);
    }
    for (const form of ['nick', 'mask'] as const) {
      const maxBytes = 400 + random.below(100);
      const texts = names.texts(form, maxBytes);
      const expected = Array.from(users, ([id, user]) => (form === 'nick' ? `語${id}` : `語${id}!${user}`));
      t.equal(texts.join(' ').split(' ').sort().join(), expected.sort().join());
      t.ok(texts.every((text) => Buffer.byteLength(text) <= maxBytes));
    }
  }
});

t.test('lobby names: a login does not look everybody up again', async (t) => {
  const { counts, names, enter } = setUp();
  for (let id = 1; id < 10 * partAccounts; id++) enter(id);
  names.texts('nick', 470);
  counts.lookups = 0;
  enter(0);
  names.texts('nick', 475);
  t.equal(counts.lookups, partAccounts);
});

t.test('lobby names: somebody whose account arrives after their presence is listed then', async (t) => {
  const { users, names } = setUp();
  names.update(7);
  t.same(names.texts('nick', 400), []);
  users.set(7, 'u');
  t.same(names.texts('nick', 400), ['語7']);
});
