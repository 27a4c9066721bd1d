import type { Clock } from './clock.ts';
import { MinHeap } from './min-heap.ts';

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
    await nextTurn(clock);
  }
  yield slice;
}

/** Like `flatMap`, with a pause after each slice. The first slice is done before it returns, so a short list is read at one instant. */
export async function flatMapInSlices<Item, Found>(
  items: Iterable<Item>,
  map: (item: Item) => readonly Found[],
  clock: Pick<Clock, 'after'>,
): Promise<Found[]> {
  const found: Found[] = [];
  let done = 0;
  for (const item of items) {
    found.push(...map(item));
    if (++done % sliceItems === 0) await nextTurn(clock);
  }
  return found;
}

/** Like `toSorted`, with a pause after each slice. Equal items may change their order. */
export async function sortInSlices<Item extends object>(
  items: readonly Item[],
  compare: (a: Item, b: Item) => number,
  clock: Pick<Clock, 'after'>,
): Promise<Item[]> {
  if (items.length <= sliceItems) return items.toSorted(compare);
  const runs = new MinHeap<{ readonly first: Item; readonly rest: Iterator<Item, undefined> }>((a, b) =>
    compare(a.first, b.first),
  );
  const add = (rest: Iterator<Item, undefined>): void => {
    const { value: first } = rest.next();
    if (first !== undefined) runs.push({ first, rest });
  };
  for await (const slice of inSlices(items, clock)) add(slice.toSorted(compare).values());
  const sorted: Item[] = [];
  for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
    add(run.rest);
    if (sorted.push(run.first) % sliceItems === 0) await nextTurn(clock);
  }
  return sorted;
}

function nextTurn(clock: Pick<Clock, 'after'>): Promise<void> {
  return new Promise((resolve) => clock.after(0, resolve));
}
