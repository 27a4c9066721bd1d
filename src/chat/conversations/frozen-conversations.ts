import { assert } from '../../base/assert.ts';
import { ByteReader, ByteWriter } from '../codecs/bytes.ts';
import { readCursors, writeCursors } from '../rows/row-codec.ts';
import type { FrozenConversation, FrozenList } from '../vocabulary/frozen-state.ts';
import type { ConversationId, MembershipData } from '../vocabulary/types.ts';
import type { Group, Lobby } from './conversation.ts';

/** A copy of groups with their cursors. It is made in one turn, so it is encoded: that allocates no object for each. */
export class FrozenConversations implements FrozenList {
  readonly #ids: ConversationId[] = [];
  readonly #offsets: number[] = [];
  readonly #bytes: Uint8Array;

  constructor(conversations: Iterable<Group | Lobby>) {
    const writer = new ByteWriter();
    for (const conversation of conversations) {
      const memberships = [...conversation.memberRows()];
      this.#ids.push(conversation.id);
      this.#offsets.push(writer.length);
      writer.integer(conversation.firstSequence);
      writer.integer(conversation.lastSequence);
      writer.integer(memberships.length);
      for (const membership of memberships) {
        writer.integer(membership.account);
        writer.integer(membership.joinedIndex);
        writer.integer(membership.joinedBehind);
        writeCursors(membership, writer);
      }
    }
    this.#bytes = writer.take();
  }

  at(position: number): FrozenConversation {
    const id = this.#ids[position];
    assert(id !== undefined, 'the position is in the list');
    const reader = new ByteReader(this.#bytes.subarray(this.#offsets[position]));
    const [firstSequence, lastSequence] = [reader.integer(), reader.integer()];
    const memberships: MembershipData[] = [];
    for (let left = reader.integer(); left > 0; left--) {
      const [account, joinedIndex, joinedBehind] = [reader.integer(), reader.integer(), reader.integer()];
      const { delivered, read, outOfOrderAcks } = readCursors(reader);
      memberships.push({ account, joinedIndex, joinedBehind, delivered, read, outOfOrderAcks });
    }
    return { id, firstSequence, lastSequence, memberships };
  }
}
