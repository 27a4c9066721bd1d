/**
 * Heights of the rows of a virtual list, in a Fenwick tree: finds offsets and rows in logarithmic time. Rows that were never rendered have an
 * estimated height.
 */
export class RowHeights {
  readonly #estimate: (key: string) => number;
  /** Measured heights, including rows no longer in the list. Bounded by `maxMeasured`. */
  readonly #measured = new Map<string, number>();
  #keys: readonly string[] = [];
  #heights: Float64Array = new Float64Array(0);
  /** Fenwick tree: entry i (from 1) holds the sum of the `i & -i` heights up to row i - 1. */
  #sums: Float64Array = new Float64Array(1);

  constructor(estimate: (key: string) => number) {
    this.#estimate = estimate;
  }

  get count(): number {
    return this.#keys.length;
  }

  get total(): number {
    return this.offsetOf(this.#keys.length);
  }

  setKeys(keys: readonly string[]): void {
    if (this.#measured.size > maxMeasured) this.#measured.clear();
    this.#keys = keys;
    this.#heights = new Float64Array(keys.map((key) => this.#measured.get(key) ?? this.#estimate(key)));
    this.#sums = new Float64Array(keys.length + 1);
    for (let at = 1; at <= keys.length; at++) {
      this.#sums[at] = (this.#sums[at] ?? 0) + (this.#heights[at - 1] ?? 0);
      const parent = at + (at & -at);
      if (parent <= keys.length) this.#sums[parent] = (this.#sums[parent] ?? 0) + (this.#sums[at] ?? 0);
    }
  }

  /** Returns whether the height changed. */
  measure(row: number, height: number): boolean {
    const key = this.#keys[row];
    if (key === undefined) return false;
    this.#measured.set(key, height);
    const change = height - (this.#heights[row] ?? 0);
    if (change === 0) return false;
    this.#heights[row] = height;
    for (let at = row + 1; at <= this.#keys.length; at += at & -at) {
      this.#sums[at] = (this.#sums[at] ?? 0) + change;
    }
    return true;
  }

  /** The width changed, so all measured heights are outdated. */
  forget(): void {
    this.#measured.clear();
  }

  /** Offset of the top of the row. */
  offsetOf(row: number): number {
    let sum = 0;
    for (let at = Math.min(row, this.#keys.length); at > 0; at -= at & -at) sum += this.#sums[at] ?? 0;
    return sum;
  }

  /** The row at this offset, clamped to the first and last one. */
  rowAt(offset: number): number {
    let row = 0;
    let left = offset;
    for (let step = 2 ** Math.floor(Math.log2(this.#keys.length || 1)); step >= 1; step /= 2) {
      const next = row + step;
      if (next <= this.#keys.length && (this.#sums[next] ?? 0) <= left) {
        row = next;
        left -= this.#sums[next] ?? 0;
      }
    }
    return Math.max(0, Math.min(row, this.#keys.length - 1));
  }

  indexOf(key: string): number {
    return this.#keys.indexOf(key);
  }

  keyAt(row: number): string | null {
    return this.#keys[row] ?? null;
  }
}

const maxMeasured = 100_000;
