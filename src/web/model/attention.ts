/** Which messages ask for the user's attention. */

import type { PersonEntry } from '../../protocol/requests.ts';
import type { AppState } from './app-state.ts';
import type { Conversation, Conversations, Preferences } from './conversations.ts';
import { isPersonal, sortConversations, unreadCount } from './conversations.ts';

/** What a message has to do with the user, besides its conversation. */
export interface Relevance {
  readonly isMentioned?: boolean;
  /** A reply in a thread that the user follows. */
  readonly isFollowed?: boolean;
}

export function notifyLevelOf(conversation: Conversation): Preferences['notify'] {
  const { notify } = conversation.preferences;
  return notify === 'default' && isPersonal(conversation) ? 'all' : notify;
}

/** The rule of Web Push, too: see docs/push.md. */
export function deservesNotification(
  conversation: Conversation,
  { isMentioned = false, isFollowed = false }: Relevance,
): boolean {
  return { all: true, default: isMentioned || isFollowed, mentions: isMentioned, none: false }[
    notifyLevelOf(conversation)
  ];
}

/** A muted conversation counts only if it mentions the user or was marked as unread. */
export function shownUnread(conversation: Conversation): number {
  const { preferences, isMentioned } = conversation;
  return preferences.notify === 'none' && !isMentioned && preferences.unreadFrom === 0
    ? 0
    : unreadCount(conversation);
}

/** What addresses the user comes first, then the latest. */
export function listUnread(conversations: Conversations): readonly Conversation[] {
  const urgency = (each: Conversation): number => Number(each.isMentioned || isPersonal(each));
  return sortConversations(conversations)
    .filter((each) => shownUnread(each) > 0)
    .sort((a, b) => urgency(b) - urgency(a));
}

export function countUnreadReplies({ followedThreads }: AppState): number {
  return followedThreads.reduce((sum, { unread }) => sum + unread, 0);
}

export function countUnread(state: AppState): number {
  return [...state.conversations.values()].reduce(
    (sum, each) => sum + shownUnread(each),
    countUnreadReplies(state),
  );
}

/** "Do not disturb". */
export function isQuiet({ quietUntilMs = 0 }: PersonEntry, nowMs: number): boolean {
  return quietUntilMs > nowMs;
}
