import { assert } from './assert.ts';
import { noCells, wideEnough } from './number-cells.ts';

/** A table for at most this many rows has no hash index, and is searched from its start. */
const mostScanned = 64;
const slotsPerRow = 2;
const goldenRatio = 0x9e37_79b1;

/**
 * Rows of safe, non-negative integers, by key and in the order of their insertion. They lie in one array outside the heap.
 *
 * A row is addressed by its position, which is valid until the next `add` or `delete`.
 */
export class NumberTable {
  readonly #width: number;
  /**
   * First the rows: the key + 1, or 0 in a deleted row, and the columns. Then, in a large table, the slots of a hash index with linear
   * probing: the position of a row + 1, or 0.
   */
  #cells = noCells;
  #capacity = 0;
  /** Rows so far, including deleted ones. */
  #used = 0;
  #size = 0;
  /** A copy of the table may use the same cells. */
  #isShared = false;

  /** `capacity`: the expected number of rows. */
  constructor(columns: number, capacity = 0) {
    this.#width = 1 + columns;
    if (capacity > 0) this.#rebuild(capacity);
  }

  get size(): number {
    return this.#size;
  }

  /** -1 if there is no such row. */
  positionOf(key: number): number {
    if (this.#size === 0 || key < 0) return -1;
    return this.#capacity > mostScanned ? (this.#cells[this.#slotOf(key)] ?? 0) - 1 : this.#scan(key);
  }

  get(position: number, column: number): number {
    return this.#cells[position * this.#width + 1 + column] ?? 0;
  }

  set(position: number, column: number, value: number): void {
    this.#write(position * this.#width + 1 + column, value);
  }

  /** Appends a row of zeros for a new key, and returns its position. */
  add(key: number): number {
    assert(Number.isSafeInteger(key) && key >= 0, 'a key is a safe integer, and not negative');
    if (this.#used === this.#capacity) this.#rebuild(withRoom(this.#size));
    return this.#append(key);
  }

  /** False if there was no such row. */
  delete(key: number): boolean {
    const position = this.positionOf(key);
    if (position < 0) return false;
    // Its slot stays, so that searches pass it.
    this.#write(position * this.#width, 0);
    this.#size--;
    if (this.#size < this.#used / 2) this.#rebuild(withRoom(this.#size));
    return true;
  }

  positions(): readonly number[] {
    const positions: number[] = [];
    for (let position = 0; position < this.#used; position++)
      if (this.#cells[position * this.#width] !== 0) positions.push(position);
    return positions;
  }

  keys(): readonly number[] {
    return this.positions().map((position) => (this.#cells[position * this.#width] ?? 0) - 1);
  }

  /** Later changes of either table do not affect the other. The cells are copied only when they change. */
  copy(): NumberTable {
    const copy = new NumberTable(this.#width - 1);
    copy.#cells = this.#cells;
    copy.#capacity = this.#capacity;
    copy.#used = this.#used;
    copy.#size = this.#size;
    copy.#isShared = true;
    this.#isShared = true;
    return copy;
  }

  #scan(key: number): number {
    for (let position = 0; position < this.#used; position++)
      if (this.#cells[position * this.#width] === key + 1) return position;
    return -1;
  }

  /** The slot of the key, or else the free one that it would get. */
  #slotOf(key: number): number {
    const cells = this.#cells;
    const first = this.#capacity * this.#width;
    const share = (Math.imul(key, goldenRatio) >>> 0) / 2 ** 32;
    let slot = first + Math.floor(share * this.#capacity * slotsPerRow);
    for (;;) {
      const stored = cells[slot] ?? 0;
      if (stored === 0 || cells[(stored - 1) * this.#width] === key + 1) return slot;
      if (++slot === cells.length) slot = first;
    }
  }

  #append(key: number): number {
    const position = this.#used++;
    this.#size++;
    if (this.#capacity > mostScanned) this.#write(this.#slotOf(key), position + 1);
    this.#write(position * this.#width, key + 1);
    return position;
  }

  #write(at: number, value: number): void {
    this.#cells = wideEnough(this.#isShared ? this.#cells.slice() : this.#cells, value);
    this.#isShared = false;
    this.#cells[at] = value;
  }

  /** Leaves out deleted rows. */
  #rebuild(capacity: number): void {
    const [old, width] = [this.#cells, this.#width];
    const end = this.#used * width;
    this.#cells = new Uint32Array(capacity * (capacity > mostScanned ? width + slotsPerRow : width));
    this.#capacity = capacity;
    this.#used = 0;
    this.#size = 0;
    this.#isShared = false;
    for (let from = 0; from < end; from += width) {
      const stored = old[from] ?? 0;
      if (stored === 0) continue;
      const to = this.#append(stored - 1) * width;
      for (let cell = 1; cell < width; cell++) this.#write(to + cell, old[from + cell] ?? 0);
    }
  }
}

function withRoom(rows: number): number {
  return rows + (rows >> 2) + 4;
}
