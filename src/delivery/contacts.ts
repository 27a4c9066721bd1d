import { limits } from '../base/limits.ts';
import type { AccountId, ConversationId } from '../chat/vocabulary/types.ts';
import type { ChatView, GroupView } from '../chat/vocabulary/view.ts';

/** `direct`: groups bring no contacts. */
export type ContactScope = 'contacts' | 'direct';

export type ContactView = Pick<ChatView, 'conversation' | 'directConversation' | 'groupsOf' | 'partnersOf'>;

/**
 * Finds an account's contacts among some accounts: itself, and those who share a direct conversation or a small group with it. Searches each
 * group once, however many of its members ask, so it does not notice later changes of the group.
 */
export class ContactFinder {
  readonly #view: ContactView;
  readonly #among: ReadonlyMap<AccountId, unknown>;
  readonly #byGroup = new Map<ConversationId, readonly AccountId[]>();

  constructor(view: ContactView, among: ReadonlyMap<AccountId, unknown>) {
    this.#view = view;
    this.#among = among;
  }

  of(account: AccountId, scope: ContactScope): ReadonlySet<AccountId> {
    const contacts = new Set(this.#select([account]));
    const view = this.#view;
    for (const other of this.#select(view.partnersOf(account))) {
      if (view.conversation(view.directConversation(account, other))?.includes(other)) contacts.add(other);
    }
    if (scope === 'direct') return contacts;
    for (const group of view.groupsOf(account))
      for (const member of this.#membersOf(group)) contacts.add(member);
    return contacts;
  }

  #membersOf(group: GroupView): readonly AccountId[] {
    if (group.memberCount > limits.contactMembers) return [];
    let members = this.#byGroup.get(group.id);
    if (members === undefined) {
      members = this.#select(group.members());
      this.#byGroup.set(group.id, members);
    }
    return members;
  }

  #select(accounts: readonly AccountId[]): readonly AccountId[] {
    return accounts.filter((account) => this.#among.has(account));
  }
}
