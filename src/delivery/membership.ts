import type { AccountId, ConversationId } from '../chat/vocabulary/types.ts';
import type { DeliveryView } from './ports.ts';

/** Looks up an account's membership once for consecutive events of one conversation. Valid until the view changes. */
export class Membership {
  readonly account: AccountId;
  readonly #view: DeliveryView;
  #conversation: ConversationId | null = null;
  /** Null: not a member. */
  #joinedBehind: number | null = null;

  constructor(view: DeliveryView, account: AccountId) {
    this.account = account;
    this.#view = view;
  }

  /** With `sequence`: whether the account also joined before that message. */
  isIn(id: ConversationId, sequence = Number.POSITIVE_INFINITY): boolean {
    if (id !== this.#conversation) {
      const conversation = this.#view.conversation(id);
      this.#conversation = id;
      this.#joinedBehind = conversation?.includes(this.account)
        ? conversation.joinedBehind(this.account)
        : null;
    }
    return this.#joinedBehind !== null && this.#joinedBehind < sequence;
  }
}
