/** Position of the first item that satisfies `isAbove`, or the length. All later items must satisfy it too. */
export function firstAbove<Item>(sorted: readonly Item[], isAbove: (item: Item) => boolean): number {
  let from = 0;
  let to = sorted.length;
  while (from < to) {
    const middle = (from + to) >>> 1;
    const item = sorted[middle];
    if (item !== undefined && !isAbove(item)) from = middle + 1;
    else to = middle;
  }
  return from;
}
