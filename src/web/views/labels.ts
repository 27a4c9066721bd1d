/** What conversations and messages are called on the page. */

import { isGroupAddress } from '../../base/addresses.ts';
import type { MessageEntry, PersonEntry } from '../../protocol/requests.ts';
import type { Conversation } from '../model/conversations.ts';
import { lobbyAddress } from '../model/conversations.ts';
import { plainText } from '../model/markdown.ts';
import type { OwnerChange } from '../model/ownership.ts';
import type { Catalogue } from '../texts/en.ts';
import type { ViewContext } from './context.ts';

export function titleOf(
  { name, people }: Pick<Conversation, 'name' | 'people'>,
  { texts, nameOf }: ViewContext,
): string {
  if (name === lobbyAddress) return texts.list.lobby;
  if (people !== null) return people.map(nameOf).join(', ') || texts.list.onlyYou;
  return isGroupAddress(name) ? name : nameOf(name);
}

/** Beside a `ConversationIcon`, which stands for the `#`. */
export function bareTitleOf(
  conversation: Pick<Conversation, 'name' | 'people'>,
  context: ViewContext,
): string {
  return titleOf(conversation, context).replace(/^#/, '');
}

/** A webhook appears under its own name. */
export function authorOf({ from, via }: Pick<MessageEntry, 'from' | 'via'>, { nameOf }: ViewContext): string {
  return via ?? nameOf(from);
}

export function statusOf({ statusEmoji = '', statusText = '' }: PersonEntry): string {
  return `${statusEmoji} ${statusText}`.trim();
}

export function ownerText(
  { owner, webhooks }: OwnerChange,
  me: string,
  { texts: { chat }, nameOf }: ViewContext,
): string {
  return owner === me ? chat.ownerIsMe(webhooks.join(', ')) : chat.ownerIs(nameOf(owner));
}

/** The message as text; deleted messages and files are described in the user's language. */
export function shownText(
  { text, file, deleted }: MessageEntry,
  { message }: Catalogue,
  maxChars = Number.POSITIVE_INFINITY,
): string {
  if (deleted === true) return message.deleted;
  if (file !== undefined) return message.file(file.name);
  // Markup has no more characters than text, usually.
  return plainText(text.slice(0, 2 * maxChars)).slice(0, maxChars);
}
