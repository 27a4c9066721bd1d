import type { Clock } from './clock.ts';

export const sliceItems = 1_000;

/**
 * Yields the items in slices, each in another turn: a loop over all conversations at once would hold up requests and heartbeats. The
 * iterators of `Map` and `Set` allow changes meanwhile.
 */
export async function* inSlices<Item>(
  items: Iterable<Item>,
  clock: Pick<Clock, 'after'>,
): AsyncGenerator<readonly Item[], void, void> {
  let slice: Item[] = [];
  for (const item of items) {
    if (slice.push(item) < sliceItems) continue;
    yield slice;
    slice = [];
    await new Promise<void>((resolve) => clock.after(0, resolve));
  }
  yield slice;
}
