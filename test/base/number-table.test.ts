import t from 'tap';
import { NumberTable } from '../../src/base/number-table.ts';
import { seededRandom } from '../../src/base/prng.ts';

const rowsOf = (table: NumberTable) =>
  table.keys().map((key) => [key, [0, 1].map((column) => table.get(table.positionOf(key), column))]);

t.test('number table: behaves as a Map, and so do its copies', async (t) => {
  for (let seed = 1; seed <= 24; seed++) {
    const random = seededRandom(seed);
    const large = [2 ** 32 - 1, 2 ** 32, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER];
    const number = (below: number) =>
      seed % 3 === 0 && random.below(200) === 0 ? (large[random.below(4)] ?? 0) : random.below(below);
    let [table, model] = [new NumberTable(2, seed % 5), new Map<number, number[]>()];
    const left: [NumberTable, unknown][] = [];
    const wrong: string[] = [];
    for (let step = 0; step < 3_000; step++) {
      const key = number(seed * seed);
      const isShrinking = step % 1_500 >= 900;
      if (table.positionOf(key) >= 0 !== model.has(key)) wrong.push(`position ${step}`);
      if (random.below(10) < (isShrinking ? 9 : 2)) {
        if (table.delete(key) !== model.delete(key)) wrong.push(`delete ${step}`);
      } else {
        const [column, value] = [random.below(2), number(2 ** 20)];
        table.set(model.has(key) ? table.positionOf(key) : table.add(key), column, value);
        model.set(key, (model.get(key) ?? [0, 0]).with(column, value));
      }
      if (table.size !== model.size) wrong.push(`size ${step}`);
      if (random.below(100) > 0) continue;
      const copy = table.copy();
      const goesOn = random.below(2) === 0;
      left.push([goesOn ? copy : table, [...model]]);
      if (!goesOn) table = copy;
    }
    left.push([table, [...model]]);
    for (const [at, [one, rows]] of left.entries())
      if (JSON.stringify(rowsOf(one)) !== JSON.stringify(rows)) wrong.push(`copy ${at}`);
    t.strictSame(wrong, [], `seed ${seed}`);
  }
});

t.test('number table: a number that cannot be a key is neither found nor added', async (t) => {
  for (const size of [10, 1_000]) {
    const table = new NumberTable(1);
    for (let key = 0; key < size; key++) table.add(key);
    for (let key = size / 2; key < size; key++) table.delete(key);
    for (const key of [-1, 0.5, Number.NaN, 2 ** 53]) {
      t.equal(table.positionOf(key), -1);
      t.throws(() => table.add(key), /safe integer/);
    }
  }
});
