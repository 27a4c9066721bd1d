import { limits } from '../base/limits.ts';
import type { AccountId, ConversationId } from '../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../chat/vocabulary/view.ts';

/** `direct`: groups bring no contacts. */
export type ContactScope = 'contacts' | 'direct';

/**
 * Finds an account's contacts among some accounts: itself, and those who share a direct conversation or a small group with it. Searches each
 * group once, however many of its members ask, so it does not notice later changes of the group.
 */
export class ContactFinder {
  readonly #view: Pick<ChatView, 'conversationsOf'>;
  readonly #among: ReadonlyMap<AccountId, unknown>;
  readonly #byGroup = new Map<ConversationId, readonly AccountId[]>();

  constructor(view: Pick<ChatView, 'conversationsOf'>, among: ReadonlyMap<AccountId, unknown>) {
    this.#view = view;
    this.#among = among;
  }

  of(account: AccountId, scope: ContactScope): ReadonlySet<AccountId> {
    const contacts = new Set(this.#select([account]));
    for (const conversation of this.#view.conversationsOf(account)) {
      if (scope === 'direct' && conversation.kind !== 'direct') continue;
      for (const member of this.#membersOf(conversation)) contacts.add(member);
    }
    return contacts;
  }

  #membersOf(conversation: ConversationView): readonly AccountId[] {
    if (conversation.kind === 'direct') return this.#select(conversation.members);
    if (conversation.kind === 'lobby' || conversation.memberCount > limits.contactMembers) return [];
    let members = this.#byGroup.get(conversation.id);
    if (members === undefined) {
      members = this.#select(conversation.members());
      this.#byGroup.set(conversation.id, members);
    }
    return members;
  }

  #select(accounts: Iterable<AccountId>): readonly AccountId[] {
    return [...accounts].filter((account) => this.#among.has(account));
  }
}
