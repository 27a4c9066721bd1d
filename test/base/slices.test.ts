import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { sliceItems, sortInSlices } from '../../src/base/slices.ts';
import { TurnClock } from '../harness/turn-clock.ts';
import { settle } from '../harness/virtual-clock.ts';

t.test('sorting in slices: sorts any number of items, with a bounded amount of work in a turn', async (t) => {
  const random = seededRandom(1);
  for (const length of [0, 1, sliceItems, sliceItems + 1, 2 * sliceItems, 20 * sliceItems + 7]) {
    const items = Array.from({ length }, () => ({ value: random.below(length) }));
    const clock = new TurnClock(0);
    let [comparisons, most] = [0, 0];
    const sorting = sortInSlices(
      items,
      (a, b) => {
        most = Math.max(most, ++comparisons);
        return a.value - b.value;
      },
      clock,
    );
    await settle();
    while (clock.timers > 0) {
      comparisons = 0;
      await clock.turn();
    }
    const sorted = await sorting;
    t.equal(new Set(sorted).size, length);
    t.equal(
      sorted.map(({ value }) => value).join(),
      Float64Array.from(items, ({ value }) => value)
        .sort()
        .join(),
    );
    t.ok(most < 20 * sliceItems, `${most} comparisons in a turn for ${length} items`);
  }
});
