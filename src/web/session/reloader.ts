/** Runs one load at a time. Calls during a load share one more, which starts after it and so sees what caused them. */
export class Reloader {
  readonly #load: () => Promise<void>;
  #current: Promise<void> | null = null;
  #next: Promise<void> | null = null;

  constructor(load: () => Promise<void>) {
    this.#load = load;
  }

  run(): Promise<void> {
    if (this.#current === null) {
      this.#current = this.#load().finally(() => {
        this.#current = null;
      });
      return this.#current;
    }
    this.#next ??= this.#current.then(() => {
      this.#next = null;
      return this.run();
    });
    return this.#next;
  }
}
