import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { SequenceMap } from '../../src/base/sequence-map.ts';

for (const disorder of [1, 3, 50]) {
  t.test(`sequence map: behaves like a Map with keys out of order by up to ${disorder - 1}`, async (t) => {
    const random = seededRandom(disorder);
    const model = new Map<number, object>();
    const map = new SequenceMap<object>();
    for (let step = 0; step < 3_000; step++) {
      const near = (distance: number) => 2 ** 50 + step - distance + random.below(disorder);
      const [added, removed, asked] = [near(0), near(10), near(random.below(14))];
      for (const each of [model, map]) {
        if (step % 700 === 0) each.clear();
        each.set(added, { step });
        each.delete(removed);
        each.delete(2 ** 50 + step - 60);
      }
      const entries: unknown[] = [];
      map.forEach((value, key) => void entries.push([key, value]));
      deepStrictEqual(
        [entries, map.size, map.get(asked), map.first],
        [[...model], model.size, model.get(asked), [...model.values()][0]],
      );
    }
    t.strictSame(map.values(), [...model.values()]);
  });
}
