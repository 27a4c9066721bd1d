/** Finds the subscribers of a conversation's members by iterating over the smaller set: members or connected accounts. */
import type { AccountId } from '../chat/vocabulary/types.ts';
import type { GroupView } from '../chat/vocabulary/view.ts';

export class MemberSelection<Subscriber> {
  readonly #byAccount: ReadonlyMap<AccountId, Iterable<Subscriber>>;

  constructor(byAccount: ReadonlyMap<AccountId, Iterable<Subscriber>>) {
    this.#byAccount = byAccount;
  }

  all(): readonly Subscriber[] {
    return this.#collect(this.#byAccount.keys());
  }

  among(accounts: Iterable<AccountId>): readonly Subscriber[] {
    return this.#collect(accounts);
  }

  ofGroup(group: GroupView, admits: (account: AccountId) => boolean): readonly Subscriber[] {
    if (group.memberCount <= this.#byAccount.size) return this.#collect(group.members(), admits);
    return this.#collect(this.#byAccount.keys(), (account) => group.includes(account) && admits(account));
  }

  #collect(accounts: Iterable<AccountId>, admits?: (account: AccountId) => boolean): readonly Subscriber[] {
    const found: Subscriber[] = [];
    for (const account of accounts) {
      const subscribers = this.#byAccount.get(account);
      if (subscribers === undefined || admits?.(account) === false) continue;
      for (const subscriber of subscribers) found.push(subscriber);
    }
    return found;
  }
}
