/** Loads each value once and keeps the latest ones. A load that ends with null is tried again next time. */
export class LoadCache<Value> {
  readonly #entries = new Map<string, { readonly loading: Promise<Value | null>; value: Value | null }>();
  readonly #capacity: number;
  readonly #release: (value: Value) => void;

  constructor(capacity: number, release: (value: Value) => void) {
    this.#capacity = capacity;
    this.#release = release;
  }

  /** Null unless it is loaded. */
  peek(key: string): Value | null {
    return this.#entries.get(key)?.value ?? null;
  }

  async get(key: string, load: () => Promise<Value | null>): Promise<Value | null> {
    const entry = this.#entries.get(key) ?? { loading: load(), value: null };
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    const [oldest] = this.#entries;
    if (this.#entries.size > this.#capacity && oldest !== undefined) {
      this.#entries.delete(oldest[0]);
      void oldest[1].loading.then((value) => value !== null && this.#release(value));
    }
    entry.value = await entry.loading;
    if (entry.value === null && this.#entries.get(key) === entry) this.#entries.delete(key);
    return entry.value;
  }
}
