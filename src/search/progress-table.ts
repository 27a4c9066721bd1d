import { PackedMap } from '../base/packed-map.ts';
import { ByteReader, ByteWriter } from '../chat/codecs/bytes.ts';
import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { IndexProgress, ProgressById } from './ports.ts';

// Scratch space: saves a buffer for each conversation.
const writer = new ByteWriter();

/** How far each conversation is indexed. Encoded, since a node keeps it for all of them. */
export class ProgressTable implements ProgressById {
  readonly #packed = new PackedMap();

  get(id: ConversationId): IndexProgress | undefined {
    const value = this.#packed.get(id);
    return value && decoded(value);
  }

  set(id: ConversationId, { first, sequence, revision }: IndexProgress): void {
    for (const number of [first, sequence, revision]) writer.integer(number);
    this.#packed.set(id, writer.take());
  }

  delete(id: ConversationId): void {
    this.#packed.delete(id);
  }

  *[Symbol.iterator](): Iterator<readonly [ConversationId, IndexProgress]> {
    for (const [id, value] of this.#packed.entries()) yield [id, decoded(value)];
  }
}

function decoded(value: Uint8Array): IndexProgress {
  const reader = new ByteReader(value);
  return { first: reader.integer(), sequence: reader.integer(), revision: reader.integer() };
}
