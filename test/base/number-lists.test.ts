import t from 'tap';
import { NumberLists } from '../../src/base/number-lists.ts';
import { seededRandom } from '../../src/base/prng.ts';

const large = [2 ** 32 - 1, 2 ** 32, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER];

t.test('number lists: behave as a Map of arrays', async (t) => {
  for (let seed = 1; seed <= 24; seed++) {
    const random = seededRandom(seed);
    const number = (below: number) =>
      seed % 3 === 0 && random.below(200) === 0 ? (large[random.below(4)] ?? 0) : random.below(below);
    const sources = Array.from({ length: 10 * (seed % 4) }, () => ({
      keys: Array.from({ length: random.below(30) }, () => number(seed * seed)),
      value: number(50),
    }));
    const lists = NumberLists.from(
      sources,
      ({ keys }) => keys,
      ({ value }) => value,
    );
    const model = new Map<number, readonly number[]>();
    const listOf = (key: number) => model.get(key) ?? [];
    for (const { keys, value } of sources) for (const key of keys) model.set(key, [...listOf(key), value]);
    const wrong: string[] = [];
    for (let step = 0; step < 4_000; step++) {
      const key = number(seed * seed);
      const isShrinking = step % 2_000 >= 1_200;
      if (random.below(100) === 0) {
        const sorted = listOf(key).toSorted((a, b) => a - b);
        const count = [1, 3, Number.POSITIVE_INFINITY][random.below(3)] ?? 0;
        if (lists.takeLargest(key, count).join() !== sorted.slice(-count).join()) wrong.push(`take ${step}`);
        model.set(key, sorted.slice(0, -count));
      } else if (random.below(10) < (isShrinking ? 9 : 2)) {
        const value = listOf(key)[random.below(listOf(key).length + 1)] ?? number(50);
        const at = listOf(key).indexOf(value);
        if (lists.remove(key, value) !== at >= 0) wrong.push(`remove ${step}`);
        if (at >= 0) model.set(key, listOf(key).toSpliced(at, 1));
      } else {
        const value = number(50);
        lists.add(key, value);
        model.set(key, [...listOf(key), value]);
      }
      for (const each of step % 100 === 0 ? model.keys() : [key])
        if (lists.of(each).join() !== listOf(each).join() || lists.has(each) !== listOf(each).length > 0)
          wrong.push(`list ${each} at ${step}`);
    }
    t.strictSame(wrong, [], `seed ${seed}`);
  }
});

t.test('number lists: a list that was read is not affected by later changes', async (t) => {
  const lists = new NumberLists();
  for (const value of [3, 4, 5]) lists.add(1, value);
  const before = lists.of(1);
  lists.remove(1, 3);
  t.strictSame(before, [3, 4, 5]);
  t.strictSame(lists.of(1), [4, 5]);
});

t.test('number lists: refuse a value that they cannot hold', async (t) => {
  const lists = new NumberLists();
  for (const value of [-1, 0.5, Number.NaN, 2 ** 53]) t.throws(() => lists.add(1, value), /safe integer/);
  t.strictSame(lists.of(1), []);
});
