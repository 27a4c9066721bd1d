/** Safe, non-negative integers outside the heap, with four bytes for each until one needs more. */
export type Cells = Uint32Array | Float64Array;

export const noCells: Cells = new Uint32Array(0);

const largestNarrow = 0xffff_ffff;

/** Returns the cells, or a copy with eight bytes for each if the value needs them. */
export function wideEnough(cells: Cells, value: number): Cells {
  return value > largestNarrow && cells instanceof Uint32Array ? new Float64Array(cells) : cells;
}
