import type { AccountId, ConversationId, MembershipData } from '../vocabulary/types.ts';
import type { DirectView } from '../vocabulary/view.ts';
import { DirectConversation } from './conversation.ts';

/** Deleted accounts whose purge is not complete: the rows of some conversations still list them. */
export interface DeletedAccounts {
  has(account: AccountId): boolean;
}

interface Source {
  readonly version: number;
  readonly deleted: DeletedAccounts;
  peek(id: ConversationId): DirectConversation | undefined;
}

/**
 * Shows the current state of a direct conversation, also to a reader that keeps it while entries are applied. It decodes nothing until it is
 * read. A deleted conversation has no members and no messages, and a deleted account is no member even before it is purged.
 */
export class LiveDirect implements DirectView {
  readonly kind = 'direct';
  readonly id: ConversationId;
  readonly #source: Source;
  #known: DirectConversation | null = null;
  #version = 0;

  constructor(source: Source, id: ConversationId) {
    this.#source = source;
    this.id = id;
  }

  get lastSequence(): number {
    return this.#current().lastSequence;
  }

  get lastIndex(): number {
    return this.#current().lastIndex;
  }

  get firstSequence(): number {
    return this.#current().firstSequence;
  }

  get members(): readonly AccountId[] {
    return this.#current().members.filter((account) => !this.#source.deleted.has(account));
  }

  includes(account: AccountId): boolean {
    return this.membership(account) !== undefined;
  }

  membership(account: AccountId): MembershipData | undefined {
    return this.#source.deleted.has(account) ? undefined : this.#current().membership(account);
  }

  delivered(account: AccountId): number {
    return this.#current().delivered(account);
  }

  read(account: AccountId): number {
    return this.#current().read(account);
  }

  joinedBehind(account: AccountId): number {
    return this.#current().joinedBehind(account);
  }

  isDelivered(account: AccountId, sequence: number): boolean {
    return this.#current().isDelivered(account, sequence);
  }

  #current(): DirectConversation {
    if (this.#known !== null && this.#version === this.#source.version) return this.#known;
    const { id } = this;
    this.#known =
      this.#source.peek(id) ?? new DirectConversation({ id, memberships: [], lastSequence: 0, lastIndex: 0 });
    this.#version = this.#source.version;
    return this.#known;
  }
}
