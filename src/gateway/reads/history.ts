/** Reads the messages of a conversation from the store, as one bounded reply or page by page. */

import { groupNameIn, lobbyName } from '../../base/addresses.ts';
import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { inSlices } from '../../base/slices.ts';
import { TurnQueue } from '../../base/turn-queue.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import { isGroupId, lobbyId } from '../../chat/conversations/conversation.ts';
import { foldName } from '../../chat/names/names.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import { addressOf } from '../../delivery/catch-up.ts';
import { type PresentMessage, type PresentPorts, presentForms } from '../../delivery/present-form.ts';
import type { HistoryRequest } from '../../protocol/operations.ts';
import { deletedAccountName, type MessageEntry } from '../../protocol/requests.ts';
import type { StateStore, StreamRecord } from '../../store/state-store.ts';
import { isWithDeleted } from './conversation-reads.ts';
import { entryOf } from './entries.ts';

export interface HistoryOptions {
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly clock: Clock;
}

const pauseMs = 5;
export const pageRecords = 64;
/** Reading a few records in between costs less than another read. */
const maxPickGap = 8;
/** JSON of the messages in one reply; the rest of the frame takes the envelope. */
const replyBytes = limits.frameBytes - 4_096;

export class HistoryReader {
  readonly #view: ChatView;
  readonly #store: Pick<StateStore, 'readStream'>;
  readonly #present: PresentPorts;
  readonly #clock: Clock;
  readonly #turns: TurnQueue;

  constructor({ view, store, clock }: HistoryOptions) {
    this.#view = view;
    this.#store = store;
    const pause = (): Promise<void> => new Promise((resolve) => clock.after(pauseMs, resolve));
    this.#present = { view, store, pause };
    this.#clock = clock;
    this.#turns = new TurnQueue(clock);
  }

  /** Oldest first; at most as many as fit one frame. Call it after a read barrier. */
  async read(account: AccountId, request: HistoryRequest): Promise<readonly MessageEntry[]> {
    const range = await this.#range(await this.conversation(account, request.with), request);
    const fromStart = isAscending(request);
    const kept: MessageEntry[] = [];
    let bytes = 0;
    for (let done = 0; range.from + done <= range.to; done += pageRecords) {
      const count = Math.min(pageRecords, range.to - range.from - done + 1);
      const from = fromStart ? range.from + done : range.to - done - count + 1;
      const page = await this.page(range.conversation, from, from + count - 1);
      for (const entry of fromStart ? page : page.reverse()) {
        bytes += Buffer.byteLength(JSON.stringify(entry)) + 1;
        if (bytes > replyBytes) return fromStart ? kept : kept.reverse();
        kept.push(entry);
      }
    }
    return fromStart ? kept : kept.reverse();
  }

  /** The same messages, ascending, one page at a time. Rejects with `CodedError` when the account may not read them. */
  async pages(
    account: AccountId,
    request: HistoryRequest,
  ): Promise<AsyncGenerator<readonly MessageEntry[], void, void>> {
    return this.#pagesOf(await this.conversation(account, request.with), request);
  }

  async *#pagesOf(
    conversation: ConversationView | null,
    request: HistoryRequest,
  ): AsyncGenerator<readonly MessageEntry[], void, void> {
    const range = await this.#range(conversation, request);
    for (let from = range.from; from <= range.to; from += pageRecords) {
      const page = await this.page(range.conversation, from, Math.min(range.to, from + pageRecords - 1));
      // Retention may have removed this page, but not the later ones.
      if (page.length > 0) yield page;
    }
  }

  async #range(conversation: ConversationView | null, request: HistoryRequest): Promise<Range> {
    if (conversation === null) return { conversation: '', from: 1, to: 0 };
    const { id, firstSequence, lastSequence } = conversation;
    const last = Math.min(lastSequence, (request.before ?? Number.MAX_SAFE_INTEGER) - 1);
    const limit = Math.min(Math.max(request.limit, 1), limits.historyMessages);
    if (!isAscending(request))
      return { conversation: id, from: Math.max(firstSequence, last - limit + 1), to: last };
    const since =
      request.since === undefined
        ? firstSequence
        : await this.#firstSince(id, firstSequence, lastSequence, request.since);
    const from = Math.max(firstSequence, since, (request.after ?? 0) + 1);
    return { conversation: id, from, to: Math.min(last, from + limit - 1) };
  }

  /**
   * First sequence sent at `sinceMs` or later. Times decrease only behind a time peak, and the peaks rise: up to the first peak that is late
   * enough, all earlier times precede all later ones.
   */
  async #firstSince(conversation: string, first: number, last: number, sinceMs: number): Promise<number> {
    const isLater = async (sequence: number): Promise<boolean> => {
      const [record] = await this.#store.readStream(conversation, { from: sequence, to: sequence, limit: 1 });
      return record === undefined || decodeMessage(conversation, sequence, record.record).sentMs >= sinceMs;
    };
    const peaks = this.#view.details.of(conversation).timePeaks.filter((peak) => peak >= first);
    const peak = peaks[await bisect(0, peaks.length, (at) => isLater(peaks[at] ?? last))];
    return await bisect(first, peak ?? last + 1, isLater);
  }

  /**
   * Null when the conversation is possible but has no messages yet. Rejects with `CodedError` when it cannot exist or the account may not
   * read it; a closed group looks nonexistent to others.
   */
  async conversation(account: AccountId, address: string): Promise<ConversationView | null> {
    // Names have no colon, ids of conversations do.
    if (address.includes(':')) return this.byId(account, address);
    const groupName = groupNameIn(address);
    if (address === deletedAccountName) return await this.#newestWithDeleted(account);
    if (groupName === null) {
      const other = this.#view.accountByName(address);
      if (other === undefined) throw new CodedError('UNKNOWN_USER');
      return this.#view.conversation(this.#view.directConversation(account, other.id)) ?? null;
    }
    if (foldName(groupName) === lobbyName) return this.#view.conversation(lobbyId) ?? null;
    const group = this.#view.groupFor(account, groupName);
    if (group?.includes(account)) return group;
    throw new CodedError(group?.passwordHash === null ? 'NOT_A_MEMBER' : 'UNKNOWN_GROUP');
  }

  /** Deleted accounts have no name, and the line dialects show no conversation ids. */
  async #newestWithDeleted(account: AccountId): Promise<ConversationView> {
    let newest: ConversationView | null = null;
    for await (const slice of inSlices(this.#view.conversationsOf(account), this.#clock)) {
      for (const conversation of slice) {
        const isOlder = newest !== null && newest.lastIndex > conversation.lastIndex;
        if (!isOlder && isWithDeleted(conversation, account)) newest = conversation;
      }
    }
    if (newest === null) throw new CodedError('UNKNOWN_USER');
    // The account itself may have been deleted meanwhile.
    return this.byId(account, newest.id);
  }

  /** Throws `CodedError` unless the account is a member. */
  byId(account: AccountId, id: string): ConversationView {
    const conversation = this.#view.conversation(id);
    if (conversation?.includes(account)) return conversation;
    throw new CodedError(isGroupId(id) ? 'UNKNOWN_GROUP' : 'UNKNOWN_USER');
  }

  /** At most one page. The caller checks whether the account may read it. */
  async page(conversation: string, from: number, to: number): Promise<MessageEntry[]> {
    const records = await this.#store.readStream(conversation, { from, to, limit: pageRecords });
    return await this.#entriesOf(conversation, records);
  }

  async #entriesOf(conversation: string, records: readonly StreamRecord[]): Promise<MessageEntry[]> {
    const sent = records.map(({ sequence, record }) => decodeMessage(conversation, sequence, record));
    return (await presentForms(this.#present, sent)).map((one) => this.#entry(one));
  }

  /** The messages with these sequences that still exist, in that order. The caller checks whether the account may read them. */
  async pick(conversation: string, sequences: readonly number[]): Promise<readonly MessageEntry[]> {
    const picked: MessageEntry[] = [];
    for (const { from, to, wanted } of nearRanges(sequences)) {
      const records = await this.#store.readStream(conversation, { from, to, limit: pageRecords });
      const kept = records.filter(({ sequence }) => wanted.has(sequence));
      picked.push(...(await this.#entriesOf(conversation, kept)));
    }
    // A reply is encoded at once, so several long ones must not share a turn of the event loop.
    if (picked.length > pageRecords) await this.#turns.wait();
    return picked;
  }

  #entry({ message, state }: PresentMessage): MessageEntry {
    const from = this.#view.accountById(message.from)?.name ?? deletedAccountName;
    return entryOf(message, from, addressOf(this.#view, message), state);
  }
}

interface Range {
  readonly conversation: string;
  readonly from: number;
  readonly to: number;
}

/** Joins sequences that ascend in small steps to ranges of at most a page. */
function nearRanges(sequences: readonly number[]) {
  const ranges: { readonly from: number; to: number; readonly wanted: Set<number> }[] = [];
  for (const sequence of sequences) {
    const last = ranges.at(-1);
    if (
      last !== undefined &&
      sequence > last.to &&
      sequence - last.to <= maxPickGap &&
      sequence - last.from < pageRecords
    ) {
      last.to = sequence;
      last.wanted.add(sequence);
    } else ranges.push({ from: sequence, to: sequence, wanted: new Set([sequence]) });
  }
  return ranges;
}

/** The first number below `end` from which on the condition holds, or `end`. */
async function bisect(start: number, end: number, holds: (at: number) => Promise<boolean>): Promise<number> {
  let [from, to] = [start, end];
  while (from < to) {
    const middle = Math.floor((from + to) / 2);
    if (await holds(middle)) to = middle;
    else from = middle + 1;
  }
  return from;
}

function isAscending({ after, since }: HistoryRequest): boolean {
  return after !== undefined || since !== undefined;
}
