/** URL fragments of the page: the open conversation, so that back, forward and bookmarks work, and links to the login page. */

import { lobbyName } from '../../base/addresses.ts';
import type { MessageEntry } from '../../protocol/requests.ts';

const conversationMark = '#/';
const invitationMark = '#invite=';
const resetMark = '#reset=';
const signInMark = '#sign-in=';

/** Why signing in through the company's provider failed. */
const signInFailures = ['denied', 'disabled', 'provider', 'expired'] as const;
export type SignInFailure = (typeof signInFailures)[number];

/** What a link to the login page asks for. */
export type LoginLink =
  | { readonly kind: 'invitation'; readonly code: string }
  | { readonly kind: 'reset'; readonly code: string }
  | { readonly kind: 'sign-in-failed'; readonly reason: SignInFailure };

export type Overview = 'unread' | 'threads';

export interface ConversationRoute {
  readonly kind: 'conversation';
  /** Or the id of the conversation, which is the same for all members and survives renaming. */
  readonly address: string;
  readonly thread?: number | undefined;
  /** A message to show. */
  readonly sequence?: number | undefined;
}

export type Route =
  | ConversationRoute
  | { readonly kind: 'list' | Overview }
  | { readonly kind: 'join'; readonly conversation: string; readonly code: string };

export function addressFor(conversation: string): string {
  return `${conversationMark}${encodeURIComponent(conversation)}`;
}

export function routeToMessage({
  conversation,
  sequence,
  thread,
}: Pick<MessageEntry, 'conversation' | 'sequence' | 'thread'>): Route {
  // The id of the lobby could be the name of a user.
  return {
    kind: 'conversation',
    address: conversation === lobbyName ? `#${lobbyName}` : conversation,
    thread,
    sequence,
  };
}

export function hashOf(route: Route): string {
  switch (route.kind) {
    case 'conversation': {
      const thread = route.thread === undefined ? '' : `/thread/${route.thread}`;
      const message = route.sequence === undefined ? '' : `/${route.sequence}`;
      return addressFor(route.address) + thread + message;
    }
    case 'join':
      return `#join=${route.conversation}/${route.code}`;
    case 'list':
      return conversationMark;
    case 'unread':
    case 'threads':
      return `#${route.kind}`;
  }
}

export function routeIn(hash: string): Route {
  const text = valueAfter('#', hash) ?? '';
  if (text === 'unread' || text === 'threads') return { kind: text };
  const [, conversation, code = ''] = /^join=([^/]+)\/(\w*)/.exec(text) ?? [];
  if (conversation !== undefined) return { kind: 'join', conversation, code };
  const [, address, ...numbers] = /^\/([^/]+)(?:\/thread\/(\d{1,15}))?(?:\/(\d{1,15}))?/.exec(text) ?? [];
  const [thread, sequence] = numbers.map((digits) => Number(digits) || undefined);
  return address === undefined ? { kind: 'list' } : { kind: 'conversation', address, thread, sequence };
}

/** Browsers do not send the fragment to servers, so codes stay secret. */
export function loginLinkIn(hash: string): LoginLink | null {
  const invitation = valueAfter(invitationMark, hash);
  if (invitation !== null) return { kind: 'invitation', code: invitation };
  const reset = valueAfter(resetMark, hash);
  if (reset !== null) return { kind: 'reset', code: reset };
  const failure = valueAfter(signInMark, hash);
  if (failure === null) return null;
  const reason = signInFailures.find((known) => known === failure) ?? 'provider';
  return { kind: 'sign-in-failed', reason };
}

/** The code in what people paste: the code itself, the line `invite CODE` for terminals, or the whole link. */
export function invitationCodeIn(pasted: string): string {
  const text = pasted.trim();
  const at = text.indexOf(invitationMark);
  if (at >= 0) return valueAfter(invitationMark, text.slice(at)) ?? '';
  return text.replace(/^invite[\s|]+/i, '');
}

/** Null without a value, or if it is malformed. */
function valueAfter(mark: string, hash: string): string | null {
  if (!hash.startsWith(mark) || hash.length === mark.length) return null;
  try {
    return decodeURIComponent(hash.slice(mark.length));
  } catch {
    return null;
  }
}
