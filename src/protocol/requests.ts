/**
 * What requests are answered, whatever dialect they came in: each codec turns its lines into requests, and these replies into its lines.
 * The terminal client uses the same codec on the other side of the native protocol.
 */
import type { ErrorCode } from '../base/errors.ts';
import type { Success } from './operations.ts';

export type { Success } from './operations.ts';

type Answer<Op extends Success['op']> = Omit<Extract<Success, { readonly op: Op }>, 'op'>;

export type UserEntry = Answer<'users'>['users'][number];
export type PersonEntry = Answer<'people'>['people'][number];
export type ThreadEntry = Answer<'threads'>['threads'][number];
export type OnlineEntry = Answer<'online'>['online'][number];
/** An account as its owner sees it. */
export type Profile = Answer<'profile'>;
/** An access token as its owner sees it: nothing that opens anything. */
export type TokenEntry = Answer<'tokens'>['tokens'][number];
/** A webhook as its owner sees it. */
export type HookEntry = Answer<'hooks'>['hooks'][number];
export type GroupEntry = Answer<'groups'>['groups'][number];
export type MemberEntry = Answer<'members'>['members'][number];
export type ConversationEntry = Answer<'conversations'>['conversations'][number];
/** A message as people see it; `from` and `to` are names (of a group with its `#`), or `deleted account`. */
export type MessageEntry = Answer<'history'>['messages'][number];
/** What a message carries besides its text. */
export type FileEntry = NonNullable<MessageEntry['file']>;
/** Who reacted to a message in this way, by name, in the order of their reactions. */
export type ReactionEntry = NonNullable<MessageEntry['reactions']>[number];
/** Where a message was put. */
export type SentValue = Answer<'send'>;
export type AmendedEntry = Answer<'amendments'>['amendments'][number];

/**
 * The list of an answer that is nothing but one: over the native protocol it may come in several parts, each such an answer. Null: the
 * answer comes whole.
 */
export function listIn({ op: _op, ...value }: Success): { key: string; entries: readonly unknown[] } | null {
  const [first, ...others] = Object.entries(value);
  if (first === undefined || others.length > 0) return null;
  const [key, entries] = first;
  return Array.isArray(entries) ? { key, entries } : null;
}

/** Joins the parts of a list that spans several replies. */
export function joinLists(earlier: readonly Success[], last: Success): Success {
  const list = earlier.length === 0 ? null : listIn(last);
  if (list === null) return last;
  const entries: unknown[] = [];
  for (const part of [...earlier, last]) for (const entry of listIn(part)?.entries ?? []) entries.push(entry);
  return { ...last, [list.key]: entries };
}

/** The shown name of an account that is gone. */
export const deletedAccountName = 'deleted account';

/** The shown text of a message that is gone. */
export const deletedMessageText = '(deleted)';

/** The text where a line has no other place for the webhook that it came in by, or for being an action. */
export function lineTextOf({
  from,
  text,
  via,
  manner,
}: Pick<MessageEntry, 'from' | 'text' | 'via' | 'manner'>): string {
  if (manner === 'action') return `* ${from} ${text}`;
  return via === undefined ? text : `${via}: ${text}`;
}

/** Three outcomes, never two. */
export type Reply =
  | {
      readonly kind: 'receipt';
      readonly value: Success;
      /** Of a read that asked for a stale answer. */
      readonly stale?: true;
    }
  | {
      readonly kind: 'rejection';
      readonly code: ErrorCode;
      readonly text: string;
      /** With RATE_LIMITED: when it may be tried again; absent where only an administrator helps. */
      readonly retryAfterMs?: number;
    }
  | { readonly kind: 'unknown'; readonly text: string };
