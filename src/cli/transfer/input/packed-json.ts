import { PackedMap } from '../../../base/packed-map.ts';

const decoder = new TextDecoder();

/** A sorted map whose values are kept as JSON outside the heap, for what an export has hundreds of thousands of. Each read gives a new object. */
export class PackedJson<Value> {
  readonly #map = new PackedMap();

  get size(): number {
    return this.#map.size;
  }

  get(key: string): Value | undefined {
    const bytes = this.#map.get(key);
    return bytes && JSON.parse(decoder.decode(bytes));
  }

  set(key: string, value: Value): void {
    this.#map.set(key, Buffer.from(JSON.stringify(value)));
  }

  /** Those whose keys begin with the prefix, as they are when the iteration begins. */
  *entries(prefix: string): Generator<readonly [key: string, value: Value]> {
    for (const [key, bytes] of this.#map.copy().entries(prefix))
      yield [key, JSON.parse(decoder.decode(bytes))];
  }
}
