import { PackedMap } from '../base/packed-map.ts';
import { ByteReader, ByteWriter } from '../chat/codecs/bytes.ts';
import type { ConversationId } from '../chat/vocabulary/types.ts';

// Scratch space: saves a buffer for each conversation.
const writer = new ByteWriter();

/** Conversations with changes that may be missing in the index. After an import that can be all, so only some are due and the rest wait. */
export class Backlog {
  readonly #mostDue: number;
  /** The number of missing changes, in the order in which the conversations became due. */
  readonly #due = new Map<ConversationId, number>();
  /** The same numbers, encoded, for the others. They become due in the order of their ids, after `#lastAdmitted` and then from the start. */
  #waiting = new PackedMap();
  #lastAdmitted = '';
  #total = 0;

  constructor(mostDue = 4_096) {
    this.#mostDue = mostDue;
  }

  get size(): number {
    return this.#due.size + this.#waiting.size;
  }

  /** Missing messages and amendments of all conversations. */
  get total(): number {
    return this.#total;
  }

  /** Fills the free places of those that are due, and lists them. */
  [Symbol.iterator](): Iterator<ConversationId> {
    this.#admit(this.#lastAdmitted);
    this.#admit('');
    return this.#due.keys();
  }

  add(id: ConversationId, more: number): void {
    this.set(id, this.#missingIn(id) + more);
  }

  set(id: ConversationId, missing: number): void {
    this.#total += missing - this.#missingIn(id);
    if (this.#due.has(id) || (this.#waiting.isEmpty && this.#due.size < this.#mostDue)) {
      this.#due.set(id, missing);
    } else {
      writer.integer(missing);
      this.#waiting.set(id, writer.take());
    }
  }

  delete(id: ConversationId): void {
    this.#total -= this.#missingIn(id);
    if (!this.#due.delete(id)) this.#waiting.delete(id);
  }

  clear(): void {
    this.#due.clear();
    this.#waiting = new PackedMap();
    this.#total = 0;
  }

  #missingIn(id: ConversationId): number {
    const missing = this.#due.get(id);
    if (missing !== undefined) return missing;
    const encoded = this.#waiting.get(id);
    return encoded === undefined ? 0 : new ByteReader(encoded).integer();
  }

  #admit(from: ConversationId): void {
    const admitted: ConversationId[] = [];
    for (const [id, encoded] of this.#waiting.entries('', from)) {
      if (this.#due.size === this.#mostDue) break;
      this.#due.set(id, new ByteReader(encoded).integer());
      admitted.push(id);
    }
    for (const id of admitted) this.#waiting.delete(id);
    this.#lastAdmitted = admitted.at(-1) ?? this.#lastAdmitted;
  }
}
