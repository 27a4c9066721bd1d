import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { PackedMap } from '../../src/base/packed-map.ts';
import { seededRandom } from '../../src/base/prng.ts';

const inOrder = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b));
const shown = (entries: Iterable<readonly [string, Uint8Array]>) =>
  Array.from(entries, ([key, value]) => `${key}=${Buffer.from(value).toString('hex')}`).join();

t.test('packed map: behaves as a sorted Map, with keys and values of all sizes', async (t) => {
  // The last two have another order in UTF-16.
  const prefixes = [
    '',
    'a/',
    'a/1',
    'b'.repeat(253),
    'b'.repeat(300),
    'b'.repeat(700),
    'ü',
    '\ufeff',
    '\uff5e',
    '😀',
  ];
  const sizes = [0, 4, 4, 4, 20, 20, 254, 255, 256, 2_040, 5_000];
  for (let seed = 1; seed <= 12; seed++) {
    const random = seededRandom(seed);
    const [map, model] = [new PackedMap(), new Map<string, Uint8Array>()];
    const prefix = () => prefixes[random.below(prefixes.length)] ?? '';
    const sorted = () => [...model].sort(([a], [b]) => inOrder(a, b));
    const wrong: string[] = [];
    for (let step = 0; step < 4_000; step++) {
      const key = seed % 4 === 0 && step < 1_000 ? String(1_000 + step) : prefix() + random.below(30 * seed);
      const isShrinking = step % 2_000 >= 1_300;
      if (step % 650 === 600) {
        const start = prefix();
        map.deleteAll(start);
        for (const one of model.keys()) if (one.startsWith(start)) model.delete(one);
      } else if (random.below(10) < (isShrinking ? 9 : 2)) {
        if (map.delete(key) !== model.delete(key)) wrong.push(`delete ${step}`);
      } else {
        const value = new Uint8Array(sizes[random.below(seed % 2 === 0 ? 6 : sizes.length)] ?? 0).fill(step);
        map.set(key, value);
        model.set(key, value);
      }
      for (const one of [key, prefix() + random.below(30 * seed)].slice(random.below(3)))
        if (!isDeepStrictEqual(map.get(one), model.get(one))) wrong.push(`get ${step}`);
      if (map.size !== model.size) wrong.push(`size ${step}`);
      if (step % 200 !== 0) continue;
      const [start, all] = [prefix(), sorted()];
      if (shown(map.entries(start)) !== shown(all.filter(([one]) => one.startsWith(start))))
        wrong.push(`entries ${step}`);
      if (shown(map.entries('', key)) !== shown(all.filter(([one]) => inOrder(one, key) >= 0)))
        wrong.push(`entries from ${step}`);
      const [from = '', below = ''] = [start, key].sort(inOrder);
      const between = all.filter(([one]) => inOrder(one, from) >= 0 && inOrder(one, below) < 0);
      if (map.valueBytes(from, below) !== between.reduce((sum, [, value]) => sum + value.length, 0))
        wrong.push(`bytes ${step}`);
      const sought = model.get(key) ?? new Uint8Array(0);
      const having = all.filter(([, value]) => isDeepStrictEqual(value, sought)).map(([one]) => one);
      if (!isDeepStrictEqual(map.keysWith(sought), having)) wrong.push(`keys ${step}`);
    }
    t.strictSame(wrong, [], `seed ${seed}`);
    const copy = map.copy();
    for (const key of model.keys()) map.delete(key);
    t.equal(shown(map.entries()), '');
    t.equal(map.valueBytes('', 'z'), 0);
    map.set('', new Uint8Array(1));
    t.equal(shown(map.entries()), '=00');
    t.ok(shown(copy.entries()) === shown(sorted()), 'a copy stays as it was');
    t.equal(copy.size, model.size);
  }
});

t.test('packed map: keys that ascend in the middle of the map fill their pages', async (t) => {
  const value = new Uint8Array(60);
  const bytesFor = (keys: readonly string[]) => {
    const map = new PackedMap();
    for (const key of keys) map.set(key, value);
    const buffers = new Set(Array.from(map.entries(), ([, { buffer }]) => buffer));
    return [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
  };
  const counted = Array.from({ length: 20_000 }, (_, number) => number);
  const inRuns = counted.map((number) => `${number % 3}/${100_000 + number}`);
  for (const keys of [counted.map(String), inRuns]) t.ok(bytesFor(keys) < 1.1 * bytesFor(keys.toSorted()));
});
