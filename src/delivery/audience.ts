/** Finds the subscribers that an event concerns. */
import { unreachable } from '../base/assert.ts';
import { limits } from '../base/limits.ts';
import type { StateChange } from '../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../chat/vocabulary/group-types.ts';
import type { AccountId, ChatEvent, ConversationId, Message } from '../chat/vocabulary/types.ts';
import type { ConversationView } from '../chat/vocabulary/view.ts';
import type { MemberSelection } from './member-selection.ts';
import type { DeliveryView } from './ports.ts';

const everyone = (): boolean => true;

export class Audience<Subscriber> {
  readonly #view: DeliveryView;
  readonly #selection: MemberSelection<Subscriber>;

  constructor(view: DeliveryView, selection: MemberSelection<Subscriber>) {
    this.#view = view;
    this.#selection = selection;
  }

  /** Subscribers of an event that can have many; empty for other events. */
  of(event: ChatEvent): readonly Subscriber[] {
    if (event.kind === 'message') return event.message.to === null ? this.readersOf(event.message) : [];
    if (event.kind === 'amended') return this.membersOf(event.amendment.conversation);
    if (event.kind === 'changed') return this.#ofChange(event.change);
    return 'group' in event ? this.ofGroupEvent(event) : [];
  }

  ofGroupEvent(event: GroupEvent): readonly Subscriber[] {
    if (event.kind === 'group-deleted') return this.#selection.among(event.members);
    const conversation = this.#view.conversation(event.group);
    const group = conversation?.kind === 'group' ? conversation : undefined;
    // Large groups get no notices of joining and leaving.
    const isNews = !('account' in event) || (group?.memberCount ?? 0) <= limits.noticeMembers;
    const members = group === undefined || !isNews ? [] : this.#selection.ofGroup(group, everyone);
    if (!('account' in event) || (isNews && group?.includes(event.account) === true)) return members;
    // Also notify the account that left.
    return [...this.#selection.among([event.account]), ...members];
  }

  /** Excludes accounts that joined after the message: the view may be newer than the event. */
  readersOf({ conversation: id, sequence }: Message): readonly Subscriber[] {
    const conversation = this.#view.conversation(id);
    return this.membersOf(id, (account) => (conversation?.joinedBehind(account) ?? 0) < sequence);
  }

  /** `admits` filters the members of a group. */
  membersOf(id: ConversationId, admits: (account: AccountId) => boolean = everyone): readonly Subscriber[] {
    const conversation = this.#view.conversation(id);
    if (conversation === undefined) return [];
    switch (conversation.kind) {
      case 'direct':
        return this.#selection.among(conversation.members);
      case 'lobby':
        return this.#selection.all();
      case 'group':
        return this.#selection.ofGroup(conversation, admits);
      default:
        unreachable(conversation);
    }
  }

  #ofChange(change: StateChange): readonly Subscriber[] {
    if (change.what === 'person') return this.#selection.all();
    return 'account' in change
      ? this.#selection.among([change.account])
      : this.membersOf(change.conversation);
  }
}

/** Whether it is the lobby, or a group with at least so many members. */
export function hasMembers(conversation: ConversationView | undefined, least: number): boolean {
  return conversation?.kind === 'group' ? conversation.memberCount >= least : conversation?.kind === 'lobby';
}
