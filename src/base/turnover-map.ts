/** Removals between two copies, at least. */
const copyAfter = 256;

/**
 * A map whose entries come and go quickly, such as unanswered requests.
 *
 * V8 links each outgrown table of a `Map` to the next one. Once one of them is in the old generation, all later ones survive every minor
 * collection, with the values that they held. Moving to a new `Map` now and then ends that chain, at a constant cost per removal.
 */
export class TurnoverMap<Key, Value> {
  #map: Map<Key, Value>;
  #removals = 0;

  constructor(entries: Iterable<readonly [Key, Value]> = []) {
    this.#map = new Map(entries);
  }

  /** In order of insertion. Valid until the next `set`. */
  get view(): ReadonlyMap<Key, Value> {
    return this.#map;
  }

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  /** Valid until the next `set`. */
  values(): MapIterator<Value> {
    return this.#map.values();
  }

  set(key: Key, value: Value): void {
    if (this.#removals > copyAfter + 4 * this.#map.size) {
      this.#map = new Map(this.#map);
      this.#removals = 0;
    }
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    if (this.#map.delete(key)) this.#removals++;
  }

  clear(): void {
    this.#map.clear();
  }
}
