import type { ConversationId } from '../chat/vocabulary/types.ts';

/** Conversations with changes that may be missing in the index, in the order in which they fell behind. */
export class Backlog {
  readonly #missing = new Map<ConversationId, number>();
  #total = 0;

  get size(): number {
    return this.#missing.size;
  }

  /** Missing messages and amendments of all conversations. */
  get total(): number {
    return this.#total;
  }

  [Symbol.iterator](): Iterator<ConversationId> {
    return this.#missing.keys();
  }

  add(id: ConversationId, more: number): void {
    this.set(id, (this.#missing.get(id) ?? 0) + more);
  }

  set(id: ConversationId, missing: number): void {
    this.#total += missing - (this.#missing.get(id) ?? 0);
    this.#missing.set(id, missing);
  }

  delete(id: ConversationId): void {
    this.set(id, 0);
    this.#missing.delete(id);
  }

  clear(): void {
    this.#missing.clear();
    this.#total = 0;
  }
}
