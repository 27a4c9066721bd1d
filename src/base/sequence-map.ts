/**
 * A map for request numbers, which come and go in nearly ascending order. Such a key is found by subtraction instead of hashing; any other
 * one by a search. Keeps the order of insertion. Removed entries take space until all earlier ones are removed.
 */
export class SequenceMap<Value extends object> {
  #keys: number[] = [];
  #values: (Value | undefined)[] = [];
  /** Position of the first entry that is not removed. */
  #head = 0;
  #size = 0;
  /** No key is higher. */
  #highest = 0;

  get size(): number {
    return this.#size;
  }

  get first(): Value | undefined {
    return this.#size === 0 ? undefined : this.#values[this.#head];
  }

  get(key: number): Value | undefined {
    const at = this.#find(key);
    return at < 0 ? undefined : this.#values[at];
  }

  /** A copy. */
  values(): Value[] {
    return this.#values.filter((value) => value !== undefined);
  }

  /** `visit` may delete entries, but not add any. */
  forEach(visit: (value: Value, key: number) => void): void {
    for (let at = this.#head; at < this.#keys.length; at++) {
      const value = this.#values[at];
      if (value !== undefined) visit(value, this.#keys[at] as number);
    }
  }

  set(key: number, value: Value): void {
    const at = this.#find(key);
    if (at >= 0) {
      this.#values[at] = value;
      return;
    }
    if (2 * this.#head > this.#keys.length + spareEntries) this.#dropRemoved();
    this.#keys.push(key);
    this.#values.push(value);
    this.#size++;
    this.#highest = Math.max(this.#highest, key);
  }

  delete(key: number): void {
    const at = this.#find(key);
    if (at < 0) return;
    this.#values[at] = undefined;
    this.#size--;
    while (this.#head < this.#values.length && this.#values[this.#head] === undefined) this.#head++;
  }

  clear(): void {
    this.#head = this.#keys.length;
    this.#dropRemoved();
    this.#size = 0;
    this.#highest = 0;
  }

  #dropRemoved(): void {
    this.#keys = this.#keys.slice(this.#head);
    this.#values = this.#values.slice(this.#head);
    this.#head = 0;
  }

  #find(key: number): number {
    if (key > this.#highest || this.#size === 0) return -1;
    const keys = this.#keys;
    const expected = this.#head + (key - (keys[this.#head] as number));
    if (keys[expected] === key && this.#values[expected] !== undefined) return expected;
    const at = keys.lastIndexOf(key);
    return at >= 0 && this.#values[at] !== undefined ? at : -1;
  }
}

/** Keeps a map with one entry from being copied for each new one. */
const spareEntries = 8;
