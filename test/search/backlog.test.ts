import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { Backlog } from '../../src/search/backlog.ts';

t.test('backlog: counts conversations and changes, whether they are due or wait', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = seededRandom(seed);
    const [backlog, model] = [new Backlog(seed), new Map<string, number>()];
    const wrong: number[] = [];
    for (let step = 0; step < 2_000; step++) {
      const [id, count, action] = [`g:${random.below(30)}`, random.below(300), random.below(4)];
      if (action === 0) {
        backlog.add(id, count);
        model.set(id, (model.get(id) ?? 0) + count);
      } else if (action === 1) {
        backlog.set(id, count);
        model.set(id, count);
      } else {
        const deleted = action === 2 ? id : ([...backlog][0] ?? id);
        backlog.delete(deleted);
        model.delete(deleted);
      }
      const total = [...model.values()].reduce((sum, each) => sum + each, 0);
      if (backlog.size !== model.size || backlog.total !== total) wrong.push(step);
    }
    t.strictSame(wrong, [], `seed ${seed}`);
  }
});

t.test('backlog: every conversation gets its turn, although those before it fall behind again', async (t) => {
  const backlog = new Backlog(4);
  const ids = Array.from({ length: 50 }, (_, number) => `g:${number}`);
  for (const id of ids) backlog.add(id, 1);
  const served = ids.map(() => {
    const [id = ''] = backlog;
    backlog.delete(id);
    backlog.add(id, 1);
    return id;
  });
  const again = ids.map(() => {
    const [id = ''] = backlog;
    backlog.delete(id);
    return id;
  });
  t.ok(new Set(served).size >= ids.length - 4, 'in one round, apart from those that were due at first');
  t.strictSame(again.sort(), ids.sort());
  t.equal(backlog.size, 0);
});
