/** Positions and ranges of messages. The caller checks that the account may read the conversation. */

import { groupMark, lobbyName } from '../../base/addresses.ts';
import { flatMapInSlices } from '../../base/slices.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ConversationView } from '../../chat/vocabulary/view.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { Network } from './network.ts';

export const replayMessages = 1_000;
/** At most a page of `HistoryReader`. */
const pageMessages = 32;

/** Sequences, both included. */
export interface Range {
  readonly from: number;
  readonly to: number;
  /** Reads the newest message first. */
  readonly isBackward: boolean;
}

/** Leaves out deleted messages. */
async function* scan(
  { service }: Network,
  conversation: ConversationView,
  range: Range,
): AsyncGenerator<MessageEntry> {
  let from = Math.max(range.from, conversation.firstSequence);
  let to = Math.min(range.to, conversation.lastSequence);
  while (from <= to) {
    const count = Math.min(pageMessages, to - from + 1);
    const start = range.isBackward ? to - count + 1 : from;
    const page = await service.history.page(conversation.id, start, start + count - 1);
    yield* (range.isBackward ? page.reverse() : page).filter(({ deleted }) => deleted !== true);
    if (range.isBackward) to -= count;
    else from += count;
  }
}

/** Oldest first. Fewer than `limit` only at the end of the range: a short page ends a client's scrolling. */
export async function readRange(
  network: Network,
  conversation: ConversationView,
  range: Range,
  limit: number,
): Promise<readonly MessageEntry[]> {
  const found: MessageEntry[] = [];
  if (limit === 0) return found;
  for await (const message of scan(network, conversation, range)) if (found.push(message) === limit) break;
  return range.isBackward ? found.reverse() : found;
}

/** Sequence of the last message sent at or before that time. */
export async function lastSentBy(
  { service }: Network,
  account: AccountId,
  { id, kind, lastSequence }: ConversationView,
  wallMs: number,
): Promise<number> {
  const address = kind === 'lobby' ? groupMark + lobbyName : id;
  const pages = await service.history.pages(account, {
    op: 'history',
    with: address,
    since: wallMs + 1,
    limit: 1,
  });
  const { value: page } = await pages.next();
  const later = page?.[0];
  return later === undefined ? lastSequence : later.sequence - 1;
}

/** Null if there is no such message. */
export async function timeOf(
  { service }: Network,
  { id, firstSequence }: ConversationView,
  sequence: number,
): Promise<number | null> {
  if (sequence < firstSequence) return null;
  const [message] = await service.history.page(id, sequence, sequence);
  return message?.sentMs ?? null;
}

/** The log index after which a replay begins: the cursor, or a later one if more than `replayMessages` follow it. */
export async function findReplayStart(network: Network, account: AccountId, cursor: number): Promise<number> {
  let start = cursor;
  let newest: number[] = [];
  const missed = await flatMapInSlices(
    network.view.conversationsOf(account),
    (conversation) => (conversation.lastIndex > cursor ? [{ conversation, at: conversation.lastIndex }] : []),
    network.clock,
  );
  for (const { conversation, at } of missed.sort((a, b) => b.at - a.at)) {
    if (at <= start) break;
    const range = {
      from: conversation.joinedBehind(account) + 1,
      to: conversation.lastSequence,
      isBackward: true,
    };
    const indexes: number[] = [];
    for await (const { index } of scan(network, conversation, range)) {
      if (index <= start || indexes.push(index) > replayMessages) break;
    }
    newest = [...newest, ...indexes].sort((a, b) => b - a).slice(0, replayMessages + 1);
    start = newest[replayMessages] ?? start;
  }
  return start;
}
