/** The list of conversations, and how messages, read marks and reloads change it. */

import { isGroupAddress } from '../../base/addresses.ts';
import type { ConversationEntry, MessageEntry } from '../../protocol/requests.ts';
import { deletedAccountName } from '../../protocol/requests.ts';
import {
  appendReceived,
  emptyWindow,
  type MessageWindow,
  newestWindow,
  withoutExpired,
} from './message-window.ts';
import { countReply } from './threads.ts';

/** Sorts `sprint-2` before `sprint-10`. */
export const compareNames = new Intl.Collator(undefined, { numeric: true }).compare;

export interface Progress {
  readonly delivered: number;
  readonly read: number;
}

export type Preferences = NonNullable<ConversationEntry['preferences']>;

const noPreferences: Preferences = {
  notify: 'default',
  favourite: false,
  section: '',
  hiddenAt: 0,
  unreadFrom: 0,
};

export interface Conversation {
  /** The cluster's id; a `provisionalId` until the first message. */
  readonly id: string;
  readonly kind: 'direct' | 'group' | 'lobby';
  /** Address to send to. */
  readonly name: string;
  /** The other members of a group without a name; otherwise null. */
  readonly people: readonly string[] | null;
  readonly preferences: Preferences;
  /** Retention has removed the messages below it. */
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly lastIndex: number;
  /** The user's read mark. */
  readonly read: number;
  /** Without replies in threads. */
  readonly unread: number;
  /** Valid while `unread` is positive. */
  readonly firstUnread: number;
  /** An unread message mentions the user. */
  readonly isMentioned: boolean;
  /** Sequences that all other members have received and read; null if unknown. */
  readonly others: Progress | null;
  readonly window: MessageWindow;
  /** First unread sequence when the conversation was opened. */
  readonly marker: number | null;
}

export type Conversations = ReadonlyMap<string, Conversation>;

export const lobbyAddress = '#lobby';

function addressKind(address: string): Conversation['kind'] {
  if (address === lobbyAddress) return 'lobby';
  return isGroupAddress(address) ? 'group' : 'direct';
}

/** The id of a conversation until the cluster knows it. A typed URL can have an address in another letter case. */
export function provisionalId(address: string): string {
  return `to:${address.toLowerCase()}`;
}

/** A conversation without messages, or not yet known. */
export function newConversation(address: string, id = provisionalId(address)): Conversation {
  return {
    id,
    kind: addressKind(address),
    name: address,
    people: null,
    preferences: noPreferences,
    firstSequence: 1,
    lastSequence: 0,
    lastIndex: 0,
    read: 0,
    unread: 0,
    firstUnread: 1,
    isMentioned: false,
    others: null,
    window: emptyWindow,
    marker: null,
  };
}

/** Latest first, then unused ones by name. */
export function sortConversations(conversations: Conversations): readonly Conversation[] {
  return [...conversations.values()].sort(
    (a, b) => b.lastIndex - a.lastIndex || compareNames(a.name, b.name),
  );
}

/** The cluster knows the conversation by this id. */
export function isStored({ id }: Conversation): boolean {
  return !id.startsWith('to:');
}

/** A conversation with a deleted account has no address, only an id. */
export function addressOrId({ id, name }: Conversation): string {
  return name === deletedAccountName ? id : name;
}

/** With one person or several, as opposed to named groups and the lobby. */
export function isPersonal({ kind, people }: Conversation): boolean {
  return kind === 'direct' || people !== null;
}

/** Includes what the user has marked as unread. */
export function unreadCount({ unread, preferences: { unreadFrom }, window }: Conversation): number {
  if (unreadFrom === 0) return unread;
  const marked = window.messages.filter(
    ({ sequence, thread }) => sequence >= unreadFrom && thread === undefined,
  );
  return Math.max(1, unread, marked.length);
}

/** Null: everything is read. */
export function firstUnreadOf(conversation: Conversation): number | null {
  const {
    unread,
    read,
    firstUnread,
    preferences: { unreadFrom },
  } = conversation;
  const first = unread > 0 ? Math.max(read + 1, firstUnread) : null;
  return unreadFrom > 0 ? Math.min(unreadFrom, first ?? unreadFrom) : first;
}

/** `address` may be an id, which unlike any name has a colon. */
export function findByAddress(conversations: Conversations, address: string): Conversation | null {
  if (address.includes(':')) return conversations.get(address) ?? null;
  const wanted = address.toLowerCase();
  for (const conversation of conversations.values()) {
    if (conversation.name.toLowerCase() === wanted) return conversation;
  }
  return null;
}

/** Merges a list from the cluster. Groups that it lacks are removed. Other conversations stay: their first message may be newer than the list. */
export function mergeList(known: Conversations, entries: readonly ConversationEntry[]): Conversations {
  const next = new Map<string, Conversation>();
  for (const entry of entries) {
    const { conversation: id, kind, name, lastSequence, lastIndex, read, others } = entry;
    const old = known.get(id) ?? known.get(provisionalId(name));
    const { window: loaded, marker, isMentioned } = old ?? newConversation(name);
    const firstSequence = Math.max(entry.firstSequence ?? 1, old?.firstSequence ?? 1);
    const window = withoutExpired(loaded, firstSequence);
    const last = Math.max(lastSequence, old?.lastSequence ?? 0);
    const seen = Math.max(read, old?.read ?? 0);
    // The page counts better if the list lacks the newest messages, and in a lobby without a read mark, where nodes do not count.
    const isBehind = last > lastSequence || (kind === 'lobby' && read === 0);
    const counted = isBehind && old !== undefined && old.unread > entry.unread ? old : entry;
    // Messages read since the request was sent are not unread again.
    const left = Math.min(counted.unread, mostUnread(window, seen, last));
    next.set(id, {
      id,
      kind,
      name,
      people: entry.people ?? null,
      preferences: entry.preferences ?? noPreferences,
      firstSequence,
      lastSequence: last,
      lastIndex: Math.max(lastIndex, old?.lastIndex ?? 0),
      read: seen,
      unread: left,
      firstUnread: counted.firstUnread ?? read + 1,
      isMentioned: isMentioned && left > 0,
      others: latestProgress(old?.others ?? null, others),
      window: markIncomplete(window, last),
      marker: marker !== null && marker >= firstSequence ? marker : null,
    });
  }
  for (const old of known.values()) {
    const isListed = isStored(old) ? next.has(old.id) : findByAddress(next, old.name) !== null;
    if (!isListed && old.kind !== 'group') next.set(old.id, old);
  }
  // Everyone is in the lobby, even if it has no messages.
  if (findByAddress(next, lobbyAddress) === null) {
    const lobby = newConversation(lobbyAddress);
    next.set(lobby.id, lobby);
  }
  return next;
}

/** The messages after `read`, without those that are known to be replies in threads. */
function mostUnread({ messages }: MessageWindow, read: number, last: number): number {
  const replies = messages.filter(
    ({ sequence, thread }) => thread !== undefined && sequence > read && sequence <= last,
  );
  return Math.max(0, last - read - replies.length);
}

/** New addresses of groups by their old ones. They apply together: a group can take the name that another has given up. */
export type Renames = ReadonlyMap<string, string>;

export function findRenamedGroups(known: Conversations, next: Conversations): Renames {
  return new Map(
    [...known.values()].flatMap(({ id, kind, name }) => {
      const after = next.get(id)?.name ?? name;
      return kind === 'group' && after !== name ? [[name, after] as const] : [];
    }),
  );
}

/** Whether retention has removed messages of a known conversation. */
export function haveMessagesExpired(known: Conversations, next: Conversations): boolean {
  return [...known.values()].some(
    ({ id, firstSequence }) => (next.get(id)?.firstSequence ?? 1) > firstSequence,
  );
}

/** Messages were missed: marks the end of the window as incomplete. */
export function markIncomplete(window: MessageWindow, lastSequence: number): MessageWindow {
  const last = window.messages.at(-1)?.sequence ?? 0;
  return last === 0 || last >= lastSequence ? window : { ...window, hasNewer: true };
}

export function latestProgress(a: Progress | null, b: Progress | null): Progress | null {
  if (a === null || b === null) return b ?? a;
  return { delivered: Math.max(a.delivered, b.delivered), read: Math.max(a.read, b.read) };
}

export interface ReceivedMessage {
  readonly message: MessageEntry;
  readonly me: string;
  /** The message is visible at once. */
  readonly isSeen: boolean;
  readonly isMentioned: boolean;
}

/** Address of the message's conversation for the user `me`. */
export function addressOfMessage({ from, to }: Pick<MessageEntry, 'from' | 'to'>, me: string): string {
  if (isGroupAddress(to)) return to;
  return from === me ? to : from;
}

/** What a webhook sends in its owner's name is news to the owner, too. */
export function isWrittenBy({ from, via }: MessageEntry, me: string): boolean {
  return from === me && via === undefined;
}

export function applyMessage(known: Conversations, arrival: ReceivedMessage): Conversations {
  const { message, me, isSeen, isMentioned } = arrival;
  const address = addressOfMessage(message, me);
  const next = new Map(known);
  const begun = known.get(provisionalId(address));
  if (begun !== undefined) next.delete(begun.id);
  const old = known.get(message.conversation) ?? begun ?? newConversation(address);
  const isNew = message.sequence > old.lastSequence;
  const isOwn = isWrittenBy(message, me);
  const isReply = message.thread !== undefined;
  const isUnread = !isReply && !isOwn && !isSeen && message.sequence > old.read;
  // After a login, messages arrive that the list has counted already.
  const counts = isNew && isUnread;
  const read = (isOwn && !isReply) || isSeen ? Math.max(old.read, message.sequence) : old.read;
  next.set(message.conversation, {
    ...old,
    id: message.conversation,
    // Only a list renames a group, so that its draft and unconfirmed messages follow.
    name: old.kind === 'group' && isStored(old) ? old.name : address,
    lastSequence: Math.max(old.lastSequence, message.sequence),
    lastIndex: Math.max(old.lastIndex, message.index),
    read,
    unread: read > old.read ? 0 : old.unread + (counts ? 1 : 0),
    firstUnread: counts && old.unread === 0 ? message.sequence : old.firstUnread,
    isMentioned: read <= old.read && (old.isMentioned || (isUnread && isMentioned)),
    others: isOwn || isReply || message.via !== undefined ? old.others : progressFromReply(old, message),
    window: countReply(windowAfter(old, message), message),
  });
  return next;
}

/** If nothing is loaded, older messages exist unless this is the first one. */
function windowAfter(conversation: Conversation, message: MessageEntry): MessageWindow {
  const { window, lastSequence } = conversation;
  if (window.messages.length === 0 && message.sequence < lastSequence) return window;
  if (window.messages.length > 0 || message.sequence === 1) return appendReceived(window, message);
  return newestWindow([message], 1);
}

/** In a direct conversation, a reply proves that the other user has read everything before it. */
function progressFromReply({ kind, others }: Conversation, { sequence }: MessageEntry): Progress | null {
  if (kind !== 'direct') return others;
  return latestProgress(others, { delivered: sequence, read: sequence });
}

export function applyProgress(
  conversation: Conversation,
  what: 'delivered' | 'read',
  sequence: number,
): Conversation {
  const reached = { delivered: sequence, read: what === 'read' ? sequence : 0 };
  return { ...conversation, others: latestProgress(conversation.others, reached) };
}

/** The user has read up to this sequence, on any device. */
export function applyReadMark(conversation: Conversation, sequence: number): Conversation {
  if (sequence <= conversation.read && conversation.unread === 0) return conversation;
  const read = Math.max(conversation.read, sequence);
  const unread = Math.min(
    conversation.unread,
    mostUnread(conversation.window, read, conversation.lastSequence),
  );
  return { ...conversation, read, unread, isMentioned: conversation.isMentioned && unread > 0 };
}

/** Whether the count from `applyReadMark` may be too high: it includes replies in threads if they are not loaded. */
export function isUnreadEstimated({ unread, read, lastSequence, window }: Conversation): boolean {
  const loaded = window.messages.filter(({ sequence }) => sequence > read);
  return unread > 0 && loaded.length < lastSequence - read;
}

/** Whether an unread count is still an estimate after `mergeList`, because its entry lacks a read mark or a message that the page has. */
export function hasEstimateAfterMerge(merged: Conversations, entries: readonly ConversationEntry[]): boolean {
  return entries.some(({ conversation, read, lastSequence }) => {
    const known = merged.get(conversation);
    if (known === undefined) return false;
    return (known.read > read || known.lastSequence > lastSequence) && isUnreadEstimated(known);
  });
}

/** `newest`: the last messages, loaded for the list. */
export function applyPreview(conversation: Conversation, newest: MessageWindow): Conversation {
  return { ...conversation, window: markIncomplete(newest, conversation.lastSequence) };
}

export function withMarker(conversation: Conversation): Conversation {
  return { ...conversation, marker: firstUnreadOf(conversation) };
}

export function replaceConversation(known: Conversations, conversation: Conversation): Conversations {
  return new Map(known).set(conversation.id, conversation);
}
