/** Groups, members and conversations as one account may see them. Call these after a read barrier. */

import { groupMark, groupNameIn, lobbyName } from '../../base/addresses.ts';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { endsOf, lobbyId } from '../../chat/conversations/conversation.ts';
import { foldName } from '../../chat/names/names.ts';
import type { AccountId, NamedAccount } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView, GroupView } from '../../chat/vocabulary/view.ts';
import {
  type ConversationEntry,
  deletedAccountName,
  type GroupEntry,
  type MemberEntry,
  type OnlineEntry,
} from '../../protocol/requests.ts';
import type { ListWindow, NameList } from './name-lists.ts';

export interface PresenceView {
  isOnline(account: AccountId): boolean;
  /** Ordered by `sinceMs`. */
  online(): readonly { readonly account: AccountId; readonly sinceMs: number }[];
}

interface GroupFilter {
  readonly group?: string;
  readonly joined?: boolean;
}

const dayMs = 24 * 3_600_000;

export class ConversationReads {
  readonly #view: ChatView;
  readonly #presence: PresenceView;

  constructor(view: ChatView, presence: PresenceView) {
    this.#view = view;
    this.#presence = presence;
  }

  online(): readonly OnlineEntry[] {
    const entries: OnlineEntry[] = [];
    for (const { account, sinceMs } of this.#presence.online()) {
      const name = this.#view.accountById(account)?.name;
      if (name !== undefined) entries.push({ name, sinceMs });
    }
    return entries;
  }

  /** `account` null: the reader is not logged in. */
  groups(account: AccountId | null, filter: GroupFilter, window: ListWindow): NameList<GroupView> {
    return {
      items: this.#groupsIn(account, filter, window),
      answer: (page) => ({ op: 'groups', groups: page.map((group) => this.#entryOf(group, account)) }),
    };
  }

  #groupsIn(
    account: AccountId | null,
    { group: name, joined = false }: GroupFilter,
    { after, count }: ListWindow,
  ): readonly GroupView[] {
    if (name !== undefined) {
      const group = this.#view.groupFor(account, name);
      return group === undefined || (joined && (account === null || !group.includes(account))) ? [] : [group];
    }
    if (!joined) return this.#view.groupsVisibleTo(account, after, count);
    const own = account === null ? [] : this.#view.groupsOf(account);
    return own.toSorted((a, b) => (foldName(a.name) < foldName(b.name) ? -1 : 1));
  }

  /** Accounts outside a closed group learn that it exists, not who is in it. */
  #entryOf(group: GroupView, account: AccountId | null): GroupEntry {
    const closed = group.passwordHash !== null;
    const joined = account !== null && group.includes(account);
    const isShown = account !== null && (joined || !closed);
    const { topic, description } = this.#view.details.of(group.id);
    return {
      conversation: group.id,
      name: group.name,
      members: isShown ? group.memberCount : null,
      closed,
      joined,
      owner: isShown && group.owner !== null ? this.#nameOf(group.owner) : null,
      address: group.address,
      ...(group.listenerPort === null ? {} : { port: group.listenerPort }),
      ...this.#keepDays(group.id),
      ...(group.visibility === 'public' ? {} : { private: true }),
      ...(group.visibility === 'unnamed' ? { unnamed: true } : {}),
      ...(isShown && topic !== '' ? { topic } : {}),
      ...(isShown && description !== '' ? { description } : {}),
      createdMs: isShown ? group.createdMs : null,
    };
  }

  /** Throws `CodedError` NOT_A_MEMBER to others when the group is closed. */
  members(account: AccountId, groupName: string, user?: string): NameList<NamedAccount> {
    const group = this.#view.groupFor(account, groupName);
    if (group === undefined) throw new CodedError('UNKNOWN_GROUP');
    if (group.passwordHash !== null && !group.includes(account)) throw new CodedError('NOT_A_MEMBER');
    const { moderators } = this.#view.details.of(group.id);
    const entryOf = ({ id, name }: NamedAccount): MemberEntry => ({
      name,
      online: this.#presence.isOnline(id),
      owner: id === group.owner,
      ...(moderators.includes(id) ? { moderator: true } : {}),
    });
    return {
      items: user === undefined ? this.#view.membersInOrder(group.id) : this.#memberNamed(group, user),
      answer: (members) => ({ op: 'members', members: members.map(entryOf) }),
    };
  }

  #memberNamed(group: GroupView, user: string): readonly NamedAccount[] {
    const account = this.#view.accountByName(user);
    return account !== undefined && group.includes(account.id) ? [account] : [];
  }

  #keepDays(group: string): { readonly keepDays?: number } {
    const ageMs = this.#view.retentionOf(group)?.ageMs ?? null;
    return ageMs === null ? {} : { keepDays: Math.round(ageMs / dayMs) };
  }

  /** None unless the account takes part in it. */
  entryOfConversation(
    account: AccountId,
    conversation: ConversationView | undefined,
  ): readonly ConversationEntry[] {
    if (conversation?.includes(account) !== true) return [];
    if (conversation.kind === 'lobby' && conversation.lastSequence === 0) return [];
    const { id, kind, firstSequence, lastSequence, lastIndex } = conversation;
    const read = conversation.read(account);
    let firstUnread = read + 1;
    while (this.#view.threads.rootOf(id, firstUnread) !== undefined) firstUnread += 1;
    const preferences = this.#view.preferences.of(account, id);
    return [
      {
        conversation: id,
        kind,
        name: this.#addressOf(conversation, account),
        ...(firstSequence === 1 ? {} : { firstSequence }),
        lastSequence,
        lastIndex,
        delivered: conversation.delivered(account),
        read,
        // The lobby's whole history is not unread for an account that never opened it.
        unread:
          kind === 'lobby' && read === 0
            ? 0
            : lastSequence - read - this.#view.threads.repliesAfter(id, read),
        ...(firstUnread > read + 1 && firstUnread <= lastSequence ? { firstUnread } : {}),
        others: othersOf(conversation, account),
        ...this.#peopleOf(conversation, account),
        ...(preferences === undefined ? {} : { preferences }),
      },
    ];
  }

  #peopleOf(conversation: ConversationView, account: AccountId): Pick<ConversationEntry, 'people'> {
    if (conversation.kind !== 'group' || conversation.visibility !== 'unnamed') return {};
    const others = this.#view.membersInOrder(conversation.id).filter(({ id }) => id !== account);
    return { people: others.map(({ name }) => name) };
  }

  #addressOf(conversation: ConversationView, account: AccountId): string {
    switch (conversation.kind) {
      case 'group':
        return groupMark + conversation.name;
      case 'lobby':
        return groupMark + lobbyName;
      case 'direct': {
        if (isWithDeleted(conversation, account)) return deletedAccountName;
        return this.#nameOf(conversation.members.find((member) => member !== account) ?? account);
      }
    }
  }

  #nameOf(account: AccountId): string {
    return this.#view.accountById(account)?.name ?? deletedAccountName;
  }
}

/** Whether the other account of a direct conversation was deleted. */
export function isWithDeleted(conversation: ConversationView, account: AccountId): boolean {
  if (conversation.kind !== 'direct' || conversation.members.some((member) => member !== account))
    return false;
  const [first, second] = endsOf(conversation.id);
  // A conversation with oneself has one member, too.
  return first !== second;
}

/** How far every other member has received and read. */
function othersOf(conversation: ConversationView, account: AccountId): ConversationEntry['others'] {
  if (conversation.kind === 'lobby') return null;
  if (conversation.kind === 'group' && conversation.memberCount > limits.progressMembers) return null;
  const members = conversation.kind === 'group' ? conversation.members() : conversation.members;
  const others = Array.from(members).filter((member) => member !== account);
  if (others.length === 0) return null;
  return {
    delivered: Math.min(...others.map((member) => conversation.delivered(member))),
    read: Math.min(...others.map((member) => conversation.read(member))),
  };
}

/** Empty if nobody and no group has the address. Checks no permission. */
export function conversationIdOf(
  view: Pick<ChatView, 'accountByName' | 'groupByName' | 'directConversation'>,
  account: AccountId,
  address: string,
): string {
  const group = groupNameIn(address);
  if (group === null) {
    const other = view.accountByName(address);
    return other === undefined ? '' : view.directConversation(account, other.id);
  }
  return foldName(group) === lobbyName ? lobbyId : (view.groupByName(group)?.id ?? '');
}
