import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { TurnoverMap } from '../../src/base/turnover-map.ts';

t.test('turnover map: keeps the entries and the order of a Map across its copies', async (t) => {
  const random = seededRandom(1);
  const model = new Map<number, number>();
  const map = new TurnoverMap<number, number>();
  const views = new Set<unknown>();
  for (let step = 0; step < 10_000; step++) {
    const [added, removed] = [random.below(100), random.below(100)];
    for (const each of [model, map]) {
      each.set(added, step);
      each.delete(removed);
    }
    if (!views.has(map.view)) t.strictSame([...map.view], [...model]);
    views.add(map.view);
  }
  t.ok(views.size > 5 && views.size < 20, `${views.size} maps`);
});
