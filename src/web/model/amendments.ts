/** Edits, deletions and reactions. */

import {
  type AmendedEntry,
  deletedMessageText,
  type MessageEntry,
  type ReactionEntry,
} from '../../protocol/requests.ts';
import type { Conversation } from './conversations.ts';
import { isWrittenBy } from './conversations.ts';
import { findMessage, replaceMessage } from './message-window.ts';
import type { ThreadRoot } from './threads.ts';
import { isShownIn } from './threads.ts';

/** Ignores messages that are not loaded: they are loaded in their current form. */
export function applyAmendment(conversation: Conversation, entry: AmendedEntry): Conversation {
  const message = findMessage(conversation.window, entry.sequence);
  if (message === null || entry.revision <= (message.revision ?? 0)) return conversation;
  return { ...conversation, window: replaceMessage(conversation.window, amended(message, entry)) };
}

/** Applies amendments that arrived while the messages were being loaded; the response may be older. */
export function applyAmendments(
  messages: readonly MessageEntry[],
  entries: readonly AmendedEntry[],
): readonly MessageEntry[] {
  if (entries.length === 0) return messages;
  return messages.map((read) =>
    entries.reduce((message, entry) => {
      const isOf = entry.conversation === message.conversation && entry.sequence === message.sequence;
      return isOf && entry.revision > (message.revision ?? 0) ? amended(message, entry) : message;
    }, read),
  );
}

function amended(message: MessageEntry, entry: AmendedEntry): MessageEntry {
  const { revision } = entry;
  if ('text' in entry) return { ...message, revision, text: entry.text, editedMs: entry.editedMs };
  if ('reactions' in entry) return { ...message, revision, reactions: entry.reactions };
  const { file: _file, reactions: _reactions, editedMs: _editedMs, buttons: _buttons, ...rest } = message;
  return { ...rest, revision, text: deletedMessageText, deleted: true };
}

export function hasReacted({ users }: ReactionEntry, me: string): boolean {
  return users.includes(me);
}

/** Authors can edit their text messages. */
export function mayEdit(message: MessageEntry, me: string): boolean {
  return isWrittenBy(message, me) && message.deleted !== true && message.file === undefined;
}

/** Authors can delete their messages, owners and moderators any. */
export function mayDelete({ from, deleted }: MessageEntry, me: string, canModerate: boolean): boolean {
  return (from === me || canModerate) && deleted !== true;
}

/** The message that the up arrow edits. */
export function lastEditable(
  { window }: Conversation,
  me: string,
  thread: ThreadRoot = null,
): MessageEntry | null {
  return window.messages.findLast((message) => isShownIn(thread, message) && mayEdit(message, me)) ?? null;
}
