import { assert } from '../../base/assert.ts';
import { ByteReader, ByteWriter } from '../codecs/bytes.ts';
import type { FrozenConversation, FrozenList } from '../vocabulary/frozen-state.ts';
import type { ConversationId, MembershipData } from '../vocabulary/types.ts';
import type { Group, Lobby } from './conversation.ts';

interface Encoded {
  readonly id: ConversationId;
  readonly offset: number;
  readonly readMembers: (reader: ByteReader) => readonly MembershipData[];
}

/** A copy of groups with their cursors. It is made in one turn, so it is encoded: that allocates no object for each member. */
export class FrozenConversations implements FrozenList {
  readonly #conversations: Encoded[] = [];
  readonly #bytes: Uint8Array;

  constructor(conversations: Iterable<Group | Lobby>) {
    const writer = new ByteWriter();
    for (const conversation of conversations) {
      const offset = writer.length;
      writer.integer(conversation.firstSequence);
      writer.integer(conversation.lastSequence);
      this.#conversations.push({
        id: conversation.id,
        offset,
        readMembers: conversation.memberRows.freeze(writer),
      });
    }
    this.#bytes = writer.take();
  }

  at(position: number): FrozenConversation {
    const conversation = this.#conversations[position];
    assert(conversation !== undefined, 'the position is in the list');
    const reader = new ByteReader(this.#bytes.subarray(conversation.offset));
    const [firstSequence, lastSequence] = [reader.integer(), reader.integer()];
    return {
      id: conversation.id,
      firstSequence,
      lastSequence,
      memberships: conversation.readMembers(reader),
    };
  }
}
