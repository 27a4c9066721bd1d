import type { Session } from './session.ts';

/** Sessions by their last recorded use, least recent first. A linked list: finding the front of a `Map` with many deletions is slow. */
export class UseOrder {
  #front: Session | null = null;
  #back: Session | null = null;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get front(): Session | null {
    return this.#front;
  }

  /** Sorts the sessions of one entry by id, as a restored node does. */
  append(session: Session): void {
    let earlier = this.#back;
    while (earlier !== null && earlier.usedIndex === session.usedIndex && earlier.id > session.id) {
      earlier = earlier.earlier;
    }
    const later = earlier === null ? this.#front : earlier.later;
    session.earlier = earlier;
    session.later = later;
    if (earlier === null) this.#front = session;
    else earlier.later = session;
    if (later === null) this.#back = session;
    else later.earlier = session;
    this.#size++;
  }

  remove(session: Session): void {
    if (session.earlier === null) this.#front = session.later;
    else session.earlier.later = session.later;
    if (session.later === null) this.#back = session.earlier;
    else session.later.earlier = session.earlier;
    session.earlier = null;
    session.later = null;
    this.#size--;
  }

  clear(): void {
    this.#front = null;
    this.#back = null;
    this.#size = 0;
  }
}
