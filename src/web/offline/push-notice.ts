/** The notification for a message that arrives by Web Push. */
import { isGroupAddress } from '../../base/addresses.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import { plainText } from '../model/markdown.ts';
import { hashOf, routeToMessage } from '../model/route.ts';
import type { Notice } from '../session/ports.ts';

/** `from`, `to` and `text` only if the user chose so. */
export type PushPayload = Pick<MessageEntry, 'conversation' | 'sequence' | 'thread'> &
  Partial<Pick<MessageEntry, 'from' | 'to' | 'text'>>;

/** `language`: the browser's, because a worker cannot read the settings of the page. */
export function noticeOfPush(payload: PushPayload, language: string): Notice {
  const { from = 'Conclave', to = '', text } = payload;
  const withoutContent = language.startsWith('de') ? 'Neue Nachricht' : 'New message';
  return {
    title: isGroupAddress(to) ? `${from} · ${to}` : from,
    text: text === undefined ? withoutContent : plainText(text),
    tag: payload.conversation,
    hash: hashOf(routeToMessage(payload)),
  };
}
