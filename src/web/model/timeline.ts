/** Rows of a conversation: day headings, the unread marker, messages and unconfirmed messages. */

import type { MessageEntry } from '../../protocol/requests.ts';
import type { Conversation } from './conversations.ts';
import type { Outbox, OutboxEntry } from './outbox.ts';
import type { OwnerChange } from './ownership.ts';
import type { ThreadRoot } from './threads.ts';
import { isShownIn } from './threads.ts';

export type Row =
  | { readonly kind: 'start'; readonly key: string }
  | { readonly kind: 'day'; readonly key: string; readonly atMs: number }
  /** Below the root of a thread. */
  | { readonly kind: 'replies'; readonly key: string; readonly count: number }
  | { readonly kind: 'unread'; readonly key: string }
  | { readonly kind: 'owner'; readonly key: string; readonly change: OwnerChange }
  | {
      readonly kind: 'message';
      readonly key: string;
      readonly message: MessageEntry;
      /** Follows a message of the same user, so name and avatar are not repeated. */
      readonly isContinued: boolean;
    }
  | {
      readonly kind: 'open';
      readonly key: string;
      readonly entry: OutboxEntry;
      readonly isContinued: boolean;
    };

/** After a longer pause, name and time are shown again. */
const pauseMs = 5 * 60_000;

/** `dayOf`: maps a time to its local day, as a number. */
export function buildRows(
  { window, marker, name, lastSequence }: Pick<Conversation, 'window' | 'marker' | 'name' | 'lastSequence'>,
  outbox: Outbox,
  me: string,
  dayOf: (atMs: number) => number,
  change: OwnerChange | null = null,
  thread: ThreadRoot = null,
): readonly Row[] {
  const rows: Row[] = [];
  if (thread === null && (!window.hasOlder || lastSequence === 0)) rows.push({ kind: 'start', key: 'start' });
  let before: MessageEntry | null = null;
  let day = Number.NaN;
  let unreadFrom = marker ?? Number.POSITIVE_INFINITY;
  for (const message of window.messages) {
    if (isShownIn(thread, message)) {
      const today = dayOf(message.sentMs);
      // A day may appear twice after a clock was corrected, so the key is the sequence.
      if (today !== day) rows.push({ kind: 'day', key: `d${message.sequence}`, atMs: message.sentMs });
      if (message.sequence >= unreadFrom) {
        // The first unread message may lie before the window.
        if (unreadFrom >= (window.messages[0]?.sequence ?? 0)) rows.push({ kind: 'unread', key: 'unread' });
        unreadFrom = Number.POSITIVE_INFINITY;
      }
      const isContinued: boolean =
        rows.at(-1)?.kind === 'message' && quotedBy(message) === null && continuesPrevious(before, message);
      rows.push({ kind: 'message', key: `m${message.sequence}`, message, isContinued });
      before = message.sequence === thread ? null : message;
      day = today;
    }
    if (message.sequence === thread) {
      // The root also counts the replies that are not loaded.
      const count = Math.max(window.messages.length - 1, message.replies?.count ?? 0);
      rows.push({ kind: 'replies', key: 'replies', count });
    }
    if (message.sequence === change?.after) rows.push({ kind: 'owner', key: 'g', change });
  }
  if (change?.after === 0 && !window.hasOlder) rows.splice(1, 0, { kind: 'owner', key: 'g', change });
  if (window.hasNewer) return rows;
  for (const entry of outbox) {
    if (entry.to !== name || (entry.thread ?? null) !== thread || entry.claimed !== null) continue;
    const isFirst = rows.at(-1)?.kind !== 'open';
    const isContinued: boolean = !isFirst || continuesPrevious(before, { from: me, sentMs: entry.madeMs });
    rows.push({ kind: 'open', key: `o${entry.key}`, entry, isContinued });
  }
  return rows;
}

/** Sequence of the message that this one quotes. A reply in a thread names its root, but does not quote it. */
export function quotedBy({ replyTo, thread }: MessageEntry): number | null {
  return replyTo === thread ? null : (replyTo ?? null);
}

/** Whether the row before this one is the last of its author's run. */
export function beginsRun(row: Row | undefined): boolean {
  return row === undefined || !('isContinued' in row && row.isContinued);
}

function continuesPrevious(
  before: MessageEntry | null,
  { from, via, sentMs }: Pick<MessageEntry, 'from' | 'via' | 'sentMs'>,
): boolean {
  return before !== null && before.from === from && before.via === via && sentMs - before.sentMs < pauseMs;
}
