import { assert } from '../../base/assert.ts';
import { NumberLists } from '../../base/number-lists.ts';
import type { AccountId, ConversationId, MembershipData } from '../vocabulary/types.ts';
import { creationIndexOf, endsOf, type Group } from './conversation.ts';

/** The groups and direct conversations of each account, unordered. */
export class OwnConversations {
  #groups = new NumberLists();
  readonly #directs = new NumberLists();

  /** Identifies each group by the index of the log entry that created it. */
  groupsOf(account: AccountId): readonly number[] {
    return this.#groups.of(account);
  }

  /** The other ends of its direct conversations. */
  partnersOf(account: AccountId): readonly AccountId[] {
    return this.#directs.of(account);
  }

  addGroup(id: ConversationId, account: AccountId): void {
    this.#groups.add(account, creationIndexOf(id));
  }

  restoreGroups(groups: readonly Group[]): void {
    this.#groups = NumberLists.from(
      groups,
      (group) => group.members(),
      ({ id }) => creationIndexOf(id),
    );
  }

  removeGroup(id: ConversationId, account: AccountId): void {
    const wasKnown = this.#groups.remove(account, creationIndexOf(id));
    assert(wasKnown, 'a group is indexed for each member');
  }

  addDirect(id: ConversationId, members: readonly MembershipData[]): void {
    const [a, b] = endsOf(id);
    for (const { account } of members) this.#directs.add(account, account === a ? b : a);
  }

  hasPartners(account: AccountId): boolean {
    return this.#directs.has(account);
  }

  /** Removes and returns `count` of them. Every node takes the same ones, although their order differs. */
  takePartners(account: AccountId, count: number): readonly AccountId[] {
    return this.#directs.takeLargest(account, count);
  }
}
