/** Threads. A reply is a message of its conversation that names a root; the page shows it beside the conversation. */

import type { Success } from '../../protocol/operations.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { MessageWindow } from './message-window.ts';
import { findMessage, replaceMessage } from './message-window.ts';

/** Sequence of a thread's first message; null: the conversation itself. */
export type ThreadRoot = number | null;

export interface OpenThread {
  readonly conversation: string;
  readonly root: number;
  /** The root and its replies, ascending by sequence. */
  readonly messages: readonly MessageEntry[];
  readonly state: 'loading' | 'loaded' | 'failed';
  /** First unread sequence when the thread was opened. */
  readonly marker: number | null;
}

export type FollowedThread = Extract<Success, { readonly op: 'threads' }>['threads'][number];

/** As many as a node names. */
const maxRepliers = 5;

export function isShownIn(thread: ThreadRoot, message: MessageEntry): boolean {
  return (message.thread ?? null) === thread || message.sequence === thread;
}

export function findFollowed(
  threads: readonly FollowedThread[],
  conversation: string,
  sequence: number,
): FollowedThread | null {
  return threads.find(({ root }) => root.sequence === sequence && root.conversation === conversation) ?? null;
}

/** Counts the reply at its root, if that is loaded and does not include it yet. */
export function countReply(
  window: MessageWindow,
  { thread, sequence, sentMs, from }: MessageEntry,
): MessageWindow {
  const root = thread === undefined ? null : findMessage(window, thread);
  const { count = 0, last = 0, users = [] } = root?.replies ?? {};
  if (root === null || sequence <= last) return window;
  const repliers = [...new Set([...users, from])].slice(0, maxRepliers);
  return replaceMessage(window, {
    ...root,
    replies: { count: count + 1, last: sequence, lastMs: sentMs, users: repliers },
  });
}

/** Of two copies of a message, the later revision stays. */
export function mergeMessages(
  known: readonly MessageEntry[],
  added: readonly MessageEntry[],
): readonly MessageEntry[] {
  const all = new Map(known.map((message) => [message.sequence, message]));
  for (const message of added) {
    if ((message.revision ?? 0) >= (all.get(message.sequence)?.revision ?? 0))
      all.set(message.sequence, message);
  }
  return [...all.values()].sort((a, b) => a.sequence - b.sequence);
}
