/** Direct conversations stay encoded, and only those that commands have used recently are also kept as objects. Those are called open. */
import { assert } from '../../base/assert.ts';
import { PackedMap } from '../../base/packed-map.ts';
import { decodeConversation } from '../rows/row-codec.ts';
import type { FrozenDirects } from '../vocabulary/frozen-state.ts';
import type { RetentionData } from '../vocabulary/retention-types.ts';
import type { ConversationId } from '../vocabulary/types.ts';
import type { DirectView } from '../vocabulary/view.ts';
import { DirectConversation } from './conversation.ts';
import { type DeletedAccounts, LiveDirect } from './live-direct.ts';

export interface DirectBounds {
  /** Conversations that stay objects between entries. It does not affect the state. */
  readonly openDirects: number;
}

export const defaultDirectBounds: DirectBounds = { openDirects: 4_096 };

/** The first sequence of a conversation is in the row of its retention. */
export interface Fronts {
  get(id: ConversationId): Pick<RetentionData, 'firstSequence'> | undefined;
}

export class DirectConversations {
  readonly deleted: DeletedAccounts;
  readonly #fronts: Fronts;
  readonly #mostOpen: number;
  /** All conversations. The rows of open ones are outdated. */
  #rows = new PackedMap();
  /** In the order of opening. */
  readonly #open = new Map<ConversationId, DirectConversation>();
  #version = 0;

  constructor(fronts: Fronts, deleted: DeletedAccounts, { openDirects }: DirectBounds) {
    this.deleted = deleted;
    this.#fronts = fronts;
    this.#mostOpen = openDirects;
  }

  /** What `peek` has returned is current while this number stays the same. */
  get version(): number {
    return this.#version;
  }

  /** For commands: the same object until `closeOldest`, which keeps its changes. */
  open(id: ConversationId): DirectConversation | undefined {
    const known = this.#open.get(id);
    if (known !== undefined) return known;
    const conversation = decoded(id, this.#rows.get(id), this.#fronts);
    if (conversation !== undefined) this.#keepOpen(conversation);
    return conversation;
  }

  /** Must not be changed. */
  peek(id: ConversationId): DirectConversation | undefined {
    return this.#open.get(id) ?? decoded(id, this.#rows.get(id), this.#fronts);
  }

  has(id: ConversationId): boolean {
    return this.#open.has(id) || this.#rows.get(id) !== undefined;
  }

  /** Of a conversation that exists. */
  view(id: ConversationId): DirectView {
    return new LiveDirect(this, id);
  }

  add(conversation: DirectConversation): void {
    this.#rows.set(conversation.id, conversation.encode());
    this.#keepOpen(conversation);
  }

  delete(id: ConversationId): void {
    this.#rows.delete(id);
    this.#open.delete(id);
    this.#version++;
  }

  /** Call it between entries. Closes a sixteenth more than necessary, since finding the oldest takes longer after each deletion. */
  closeOldest(): void {
    if (this.#open.size <= this.#mostOpen) return;
    for (const [id, conversation] of this.#open) {
      this.#rows.set(id, conversation.encode());
      this.#open.delete(id);
      if (this.#open.size <= this.#mostOpen * (15 / 16)) break;
    }
    this.#version++;
  }

  /** Those that exist now. Later changes do not affect it. */
  *ids(): Generator<ConversationId> {
    for (const [id] of this.#rows.copy().entries()) yield id;
  }

  /** `fronts`: a copy that later changes do not affect. */
  frozen(fronts: Fronts): FrozenDirects {
    for (const [id, conversation] of this.#open) this.#rows.set(id, conversation.encode());
    const rows = this.#rows.copy();
    const frozen = (id: ConversationId, row: Uint8Array | undefined): DirectConversation => {
      const conversation = decoded(id, row, fronts);
      assert(conversation !== undefined, 'the conversation is in the copy');
      return conversation;
    };
    return {
      size: rows.size,
      *all() {
        for (const [id, row] of rows.entries()) yield frozen(id, row);
      },
      byId: (id) => frozen(id, rows.get(id)),
    };
  }

  /** Takes over stored rows, all of which can be decoded. */
  restore(rows: PackedMap): void {
    this.#rows = rows;
    this.#open.clear();
    this.#version++;
  }

  #keepOpen(conversation: DirectConversation): void {
    this.#open.set(conversation.id, conversation);
    this.#version++;
  }
}

function decoded(
  id: ConversationId,
  row: Uint8Array | undefined,
  fronts: Fronts,
): DirectConversation | undefined {
  if (row === undefined) return undefined;
  const data = decodeConversation(id, row);
  assert(data !== null, 'rows in memory can be decoded');
  const conversation = new DirectConversation(data);
  conversation.cutFront(fronts.get(id)?.firstSequence ?? 1);
  return conversation;
}
