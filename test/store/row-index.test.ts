import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { RowIndex, RunningDigest } from '../../src/store/row-index.ts';

t.test('row index: its digest is that of the current rows', async (t) => {
  const random = seededRandom(1);
  // In the order of UTF-8, which is not that of JavaScript for the last two.
  const stored = [...Array.from({ length: 70 }, (_, at) => `b${100 + at}`), 'c\nd', '\uff21', '😀'];
  const keys = [...stored, 'a', 'c', 'z'];
  const rows = new Map(stored.map((key) => [key, random.below(2 ** 32)]));
  const index = new RowIndex();
  for (const [key, checksum] of rows) index.put(key, checksum);
  for (let step = 0; step < 600; step++) {
    const key = keys[random.below(keys.length)] ?? '';
    if (random.below(2) === 0) for (const each of [rows, index]) each.delete(key);
    else index.put(key, rows.set(key, random.below(2 ** 32)).get(key) ?? 0);
    const expected = new RunningDigest();
    for (const checksum of rows.values()) expected.add(checksum);
    deepStrictEqual(index.digest, expected.value);
  }
  t.equal(index.digest.count, rows.size);
});
