import { PackedMap } from '../../base/packed-map.ts';
import { ByteReader, ByteWriter } from '../codecs/bytes.ts';
import type { ConversationId } from '../vocabulary/types.ts';

// Scratch space: `begin` starts every encoding afresh.
const writer = new ByteWriter();

/** Which messages are replies in a thread. Derived from the rows of the threads. */
export class ThreadReplies {
  /** Each value is the version byte that `ByteWriter` requires, then the root. */
  readonly #roots = new PackedMap();

  rootOf(conversation: ConversationId, sequence: number): number | undefined {
    const value = this.#roots.isEmpty ? undefined : this.#roots.get(keyOf(conversation, sequence));
    return value && new ByteReader(value.subarray(1)).integer();
  }

  countAfter(conversation: ConversationId, sequence: number): number {
    // `~` sorts after the letter of every key.
    return this.#roots.count(keyOf(conversation, sequence + 1), `${conversation}/~`);
  }

  add(conversation: ConversationId, root: number, replies: readonly number[]): void {
    writer.begin(0);
    writer.integer(root);
    const value = writer.take();
    for (const sequence of replies) this.#roots.set(keyOf(conversation, sequence), value);
  }

  remove(conversation: ConversationId, replies: readonly number[]): void {
    for (const sequence of replies) this.#roots.delete(keyOf(conversation, sequence));
  }
}

/** A letter for the number of digits puts the keys in the order of their sequences. */
function keyOf(conversation: ConversationId, sequence: number): string {
  const digits = String(sequence);
  return `${conversation}/${String.fromCharCode(64 + digits.length)}${digits}`;
}
