import { assert } from './assert.ts';
import { type Cells, noCells, wideEnough } from './number-cells.ts';
import { NumberTable } from './number-table.ts';

const columns = { start: 0, length: 1, capacity: 2 } as const;

/**
 * A list of safe, non-negative integers for each key. All lie in one array outside the heap. A list that is full moves to the end, and the
 * gaps are closed when the array is full.
 */
export class NumberLists {
  /** Where each list is in the cells. No list is empty. */
  readonly #places = new NumberTable(Object.keys(columns).length);
  #cells = noCells;
  #used = 0;

  /** Adds the number of each source to the lists of its keys. Counts them first, since growing lists leave garbage of several times their size. */
  static from<Source>(
    sources: readonly Source[],
    keysOf: (source: Source) => readonly number[],
    numberOf: (source: Source) => number,
  ): NumberLists {
    const lists = new NumberLists();
    const places = lists.#places;
    for (const source of sources) {
      for (const key of keysOf(source)) {
        const place = lists.#placeOf(key);
        places.set(place, columns.capacity, places.get(place, columns.capacity) + 1);
      }
    }
    lists.#rebuild(0, (place) => places.get(place, columns.capacity));
    for (const source of sources) {
      const value = numberOf(source);
      for (const key of keysOf(source)) lists.add(key, value);
    }
    return lists;
  }

  has(key: number): boolean {
    return this.#places.positionOf(key) >= 0;
  }

  /** A copy, in the order of adding. */
  of(key: number): readonly number[] {
    const place = this.#places.positionOf(key);
    if (place < 0) return [];
    const start = this.#places.get(place, columns.start);
    const values = new Array<number>(this.#places.get(place, columns.length));
    for (let at = 0; at < values.length; at++) values[at] = this.#cells[start + at] ?? 0;
    return values;
  }

  add(key: number, value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, 'a value is a safe integer, and not negative');
    const places = this.#places;
    const place = this.#placeOf(key);
    const length = places.get(place, columns.length);
    if (length === places.get(place, columns.capacity)) this.#grow(place, withRoom(length));
    this.#cells = wideEnough(this.#cells, value);
    this.#cells[places.get(place, columns.start) + length] = value;
    places.set(place, columns.length, length + 1);
  }

  /** Removes the first occurrence of the value. False if there is none. */
  remove(key: number, value: number): boolean {
    const place = this.#places.positionOf(key);
    if (place < 0) return false;
    const list = this.#listAt(place);
    const at = list.indexOf(value);
    if (at < 0) return false;
    list.copyWithin(at, at + 1);
    this.#shorten(key, place, list.length - 1);
    return true;
  }

  /** Sorts the list, then removes and returns its last `count` values. */
  takeLargest(key: number, count: number): readonly number[] {
    const place = this.#places.positionOf(key);
    if (place < 0) return [];
    const list = this.#listAt(place).sort();
    const kept = Math.max(0, list.length - count);
    this.#shorten(key, place, kept);
    return Array.from(list.subarray(kept));
  }

  #listAt(place: number): Cells {
    const start = this.#places.get(place, columns.start);
    return this.#cells.subarray(start, start + this.#places.get(place, columns.length));
  }

  #shorten(key: number, place: number, length: number): void {
    if (length === 0) this.#places.delete(key);
    else this.#places.set(place, columns.length, length);
  }

  #placeOf(key: number): number {
    const known = this.#places.positionOf(key);
    return known < 0 ? this.#places.add(key) : known;
  }

  #grow(place: number, capacity: number): void {
    const places = this.#places;
    if (this.#used + capacity > this.#cells.length) {
      this.#rebuild(capacity, (each) =>
        Math.min(places.get(each, columns.capacity), withRoom(places.get(each, columns.length))),
      );
    }
    this.#move(this.#cells, place, capacity);
  }

  /** Copies a list from `source` to the end of the used cells. */
  #move(source: Cells, place: number, capacity: number): void {
    const start = this.#places.get(place, columns.start);
    const length = this.#places.get(place, columns.length);
    for (let at = 0; at < length; at++) this.#cells[this.#used + at] = source[start + at] ?? 0;
    this.#places.set(place, columns.start, this.#used);
    this.#places.set(place, columns.capacity, capacity);
    this.#used += capacity;
  }

  /** Closes the gaps, and leaves at least `more` cells free. */
  #rebuild(more: number, capacityOf: (place: number) => number): void {
    const all = this.#places.positions();
    const length = withRoom(all.reduce((sum, place) => sum + capacityOf(place), more));
    const old = this.#cells;
    this.#cells = old instanceof Uint32Array ? new Uint32Array(length) : new Float64Array(length);
    this.#used = 0;
    for (const place of all) this.#move(old, place, capacityOf(place));
  }
}

function withRoom(length: number): number {
  return length + (length >> 1) + 1;
}
