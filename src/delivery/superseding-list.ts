import { firstAbove } from '../base/sorted.ts';

export interface ListEntry<Event> {
  /** Counts all events, from 0. */
  readonly number: number;
  readonly subject: string | null;
  readonly event: Event;
  /** A later event has the same subject. */
  isSuperseded: boolean;
}

/** Events in their order. A reader that needs only the newest about each subject does not visit the others. */
export class SupersedingList<Event> {
  readonly #all: ListEntry<Event>[] = [];
  readonly #newest: ListEntry<Event>[] = [];
  #end = 0;

  /** Includes superseded events. */
  get length(): number {
    return this.#all.length;
  }

  /** The number that the next event gets. */
  get end(): number {
    return this.#end;
  }

  /** Nothing supersedes an event whose subject is null. */
  add(subject: string | null, event: Event): void {
    const earlier = subject === null ? undefined : this.#newest.find((entry) => entry.subject === subject);
    if (earlier !== undefined) {
      earlier.isSuperseded = true;
      this.#newest.splice(positionOf(this.#newest, earlier.number), 1);
    }
    const entry = { number: this.#end++, subject, event, isSuperseded: false };
    this.#all.push(entry);
    this.#newest.push(entry);
  }

  /** Excludes `end`. */
  allBetween(start: number, end: number): readonly ListEntry<Event>[] {
    return this.#all.slice(positionOf(this.#all, start), positionOf(this.#all, end));
  }

  newestBetween(start: number, end: number): readonly ListEntry<Event>[] {
    return this.#newest.slice(positionOf(this.#newest, start), positionOf(this.#newest, end));
  }

  /** Returns the removed entries. */
  removeBefore(number: number): readonly ListEntry<Event>[] {
    this.#newest.splice(0, positionOf(this.#newest, number));
    return this.#all.splice(0, positionOf(this.#all, number));
  }
}

function positionOf(entries: readonly ListEntry<unknown>[], number: number): number {
  return firstAbove(entries, (entry) => entry.number >= number);
}
