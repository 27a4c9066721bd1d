/**
 * The loaded part of a conversation: consecutive messages, which may exclude the oldest and, after a jump into the past, the newest.
 * Sequences have no gaps, so a missing message is detected by its number.
 */
import type { MessageEntry } from '../../protocol/requests.ts';

export interface MessageWindow {
  /** Consecutive, ascending by sequence. */
  readonly messages: readonly MessageEntry[];
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
}

/** Limit of loaded messages; above it, the far end is dropped. */
export const maxLoadedMessages = 20_000;

export const emptyWindow: MessageWindow = { messages: [], hasOlder: true, hasNewer: false };

/** The newest messages, from a request for `limit` messages. */
export function newestWindow(messages: readonly MessageEntry[], limit: number): MessageWindow {
  return { messages, hasOlder: hasMoreBefore(messages, limit), hasNewer: false };
}

export function windowAround(messages: readonly MessageEntry[], lastSequence: number): MessageWindow {
  const last = messages.at(-1)?.sequence ?? lastSequence;
  return { messages, hasOlder: (messages[0]?.sequence ?? 1) > 1, hasNewer: last < lastSequence };
}

export function prependOlder(
  window: MessageWindow,
  older: readonly MessageEntry[],
  limit: number,
): MessageWindow {
  const first = window.messages[0]?.sequence ?? Number.POSITIVE_INFINITY;
  const joined = [...older.filter(({ sequence }) => sequence < first), ...window.messages];
  const isOver = joined.length > maxLoadedMessages;
  return {
    messages: isOver ? joined.slice(0, maxLoadedMessages) : joined,
    hasOlder: hasMoreBefore(older, limit),
    hasNewer: window.hasNewer || isOver,
  };
}

/** `lastSequence`: newest known sequence of the conversation. */
export function appendNewer(
  window: MessageWindow,
  newer: readonly MessageEntry[],
  lastSequence: number,
): MessageWindow {
  const last = window.messages.at(-1)?.sequence ?? 0;
  const joined = [...window.messages, ...newer.filter(({ sequence }) => sequence > last)];
  const isOver = joined.length > maxLoadedMessages;
  const end = joined.at(-1)?.sequence ?? 0;
  return {
    messages: isOver ? joined.slice(-maxLoadedMessages) : joined,
    hasOlder: window.hasOlder || isOver,
    // An empty response means that the newer messages no longer exist.
    hasNewer: newer.length > 0 && end < lastSequence,
  };
}

/** Appends a message that just arrived. Ignores repetitions; after a gap, marks the end as incomplete instead. */
export function appendReceived(window: MessageWindow, message: MessageEntry): MessageWindow {
  const last = window.messages.at(-1);
  if (last !== undefined && message.sequence <= last.sequence) return window;
  if (window.hasNewer) return window;
  if (last === undefined) {
    return { messages: [message], hasOlder: message.sequence > 1, hasNewer: false };
  }
  if (message.sequence !== last.sequence + 1) return { ...window, hasNewer: true };
  return appendNewer(window, [message], message.sequence);
}

export function replaceMessage(window: MessageWindow, changed: MessageEntry): MessageWindow {
  const at = placeOf(window, changed.sequence);
  if (at === null) return window;
  return { ...window, messages: window.messages.with(at, changed) };
}

export function findMessage(window: MessageWindow, sequence: number): MessageEntry | null {
  const at = placeOf(window, sequence);
  return at === null ? null : (window.messages[at] ?? null);
}

/** Keeps only the newest messages of a closed conversation. */
export function trimWindow(window: MessageWindow, limit: number): MessageWindow {
  if (window.hasNewer || window.messages.length <= limit) return window;
  return { messages: window.messages.slice(-limit), hasOlder: true, hasNewer: false };
}

/** Without the messages below `first`, which retention has removed. As on the nodes, replies to a removed root are ordinary messages. */
export function withoutExpired(window: MessageWindow, first: number): MessageWindow {
  const isAffected = ({ sequence, thread }: MessageEntry): boolean => (thread ?? sequence) < first;
  if (first === 1 || !window.messages.some(isAffected)) return window;
  const unthreaded = ({ thread: _thread, ...message }: MessageEntry): MessageEntry => message;
  const messages = window.messages
    .filter(({ sequence }) => sequence >= first)
    .map((message) => (isAffected(message) ? unthreaded(message) : message));
  if (messages.length === 0 && window.hasNewer) return emptyWindow;
  return { ...window, messages, hasOlder: window.hasOlder && (messages[0]?.sequence ?? first) > first };
}

/** A binary search, because the messages of a thread have gaps. */
function placeOf({ messages }: MessageWindow, sequence: number): number | null {
  let [low, high] = [0, messages.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((messages[middle]?.sequence ?? sequence) < sequence) low = middle + 1;
    else high = middle;
  }
  return messages[low]?.sequence === sequence ? low : null;
}

/** A full response may have older messages before it. */
function hasMoreBefore(messages: readonly MessageEntry[], limit: number): boolean {
  return messages.length >= limit && (messages[0]?.sequence ?? 1) > 1;
}
