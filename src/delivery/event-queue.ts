import type { ChatEvent } from '../chat/vocabulary/types.ts';

/** Events in log order, whose removal can be awaited. */
export class EventQueue {
  readonly #events: ChatEvent[] = [];
  /** Events removed so far. */
  #removed = 0;
  /** Ascending by `end`, the value of `#removed` that resolves the wait. At most one for each event. */
  readonly #waits: { readonly end: number; readonly done: Promise<void>; readonly resolve: () => void }[] =
    [];

  get length(): number {
    return this.#events.length;
  }

  at(position: number): ChatEvent | undefined {
    return this.#events[position];
  }

  push(event: ChatEvent): void {
    this.#events.push(event);
  }

  removeFirst(count: number): void {
    this.#removed += this.#events.splice(0, count).length;
    while (this.#waits[0] !== undefined && this.#waits[0].end <= this.#removed)
      this.#waits.shift()?.resolve();
  }

  /** Resolves when the current events are removed. The queue must not be empty. */
  removal(): Promise<void> {
    const end = this.#removed + this.#events.length;
    const last = this.#waits.at(-1);
    if (last?.end === end) return last.done;
    let resolve = (): void => undefined;
    const done = new Promise<void>((settle) => {
      resolve = settle;
    });
    this.#waits.push({ end, done, resolve });
    return done;
  }
}
