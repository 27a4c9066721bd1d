import t from 'tap';
import { LoadCache } from '../../../src/web/platform/load-cache.ts';

t.test('cache: loads once, releases what was used least recently, and repeats a failed load', async (t) => {
  const log: string[] = [];
  const cache = new LoadCache<string>(2, (value) => log.push(`-${value}`));
  const get = (key: string) =>
    cache.get(key, async () => {
      log.push(`+${key}`);
      return key === 'bad' ? null : key;
    });
  for (const key of ['bad', 'bad', 'a', 'b', 'a', 'c']) await get(key);
  t.equal(log.join(' '), '+bad +bad +a +b +c -b');
  t.same([cache.peek('a'), cache.peek('b')], ['a', null]);
});
