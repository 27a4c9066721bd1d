import t from 'tap';
import { MIB } from '../../src/base/limits.ts';
import { HeapGrowth } from '../../src/base/v8-settings.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

t.test('a large process grows little between collections, except for a while after a surge', async (t) => {
  // Makes this process large. The teardown keeps it from being collected.
  const held = Buffer.alloc(200 * MIB);
  t.teardown(() => void held.length);
  const clock = new VirtualClock();
  const flags: string[] = [];
  const growth = new HeapGrowth(clock, (flag) => void flags.push(flag));
  t.same(flags.splice(0), ['--heap-growing-percent=30']);
  await clock.advance(9_000);
  growth.expectSurge();
  await clock.advance(9_000);
  t.same(flags.splice(0), ['--heap-growing-percent=300'], 'the check that was due does not end it');
  await clock.advance(1_000);
  t.same(flags.splice(0), ['--heap-growing-percent=30']);
});
