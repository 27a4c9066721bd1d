/** Searches the messages that an account may read. Call it after a read barrier. */

import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { FindRequest } from '../../protocol/operations.ts';
import type { MessageEntry, Success } from '../../protocol/requests.ts';
import type { Hit } from '../../search/ports.ts';
import type { Search } from '../../search/search.ts';
import { readWords } from '../../search/words.ts';
import type { HistoryReader } from './history.ts';

export type SearchPort = Pick<Search, 'find' | 'missing' | 'alarms' | 'applied' | 'reset'>;

type Found = Extract<Success, { op: 'find' }>;

/** JSON of the messages in one reply; the rest of the frame takes the envelope. */
const replyBytes = limits.frameBytes - 4_096;

export class MessageSearch {
  readonly #view: ChatView;
  readonly #history: HistoryReader;
  readonly #search: SearchPort | null;

  /** `search` null: this node has no index. */
  constructor(view: ChatView, history: HistoryReader, search: SearchPort | null) {
    this.#view = view;
    this.#history = history;
    this.#search = search;
  }

  async find(account: AccountId, request: FindRequest): Promise<Found> {
    if (this.#search === null) throw new CodedError('UNAVAILABLE', 'This node has no search index.');
    if (Buffer.byteLength(request.text) > limits.messageBytes) throw new CodedError('TOO_LONG');
    const words = readWords(request.text);
    const from = request.from === undefined ? null : this.#sender(request.from);
    const { since, until, hasFile = false } = request;
    const period =
      (since ?? until) === undefined
        ? undefined
        : { sinceMs: since ?? 0, untilMs: until ?? Number.MAX_SAFE_INTEGER };
    const hasFilter = from !== null || hasFile || period !== undefined || request.with !== undefined;
    if (!hasFilter && words.wanted.length === 0) {
      throw new CodedError('BAD_REQUEST', 'The text contains no word to search for.');
    }
    const conversations = await this.#readable(account, request.with);
    const { limit = limits.findDefaultMessages, before = null } = request;
    const question = { account, conversations, words, from, period, hasFile, before, limit };
    const { hits, complete } = await this.#search.find(question);
    const found = await this.#read(account, hits);
    // A full page of hits may have successors, even if some of its messages are no longer readable.
    const last = found.stoppedAt ?? (hits.length < limit ? null : (hits.at(-1)?.id ?? null));
    return { op: 'find', messages: found.messages, complete, next: last };
  }

  #sender(name: string): AccountId {
    const account = this.#view.accountByName(name);
    if (account === undefined) throw new CodedError('UNKNOWN_USER');
    return account.id;
  }

  async #readable(account: AccountId, address: string | undefined): Promise<readonly ConversationView[]> {
    if (address === undefined) return [...this.#view.conversationsOf(account)];
    const one = await this.#history.conversation(account, address);
    return one === null ? [] : [one];
  }

  /** In order, as many as fit one frame, without messages that were deleted or became unreadable. */
  async #read(account: AccountId, hits: readonly Hit[]): Promise<Page> {
    const messages: MessageEntry[] = [];
    let bytes = 0;
    for (const { conversation, sequence, id } of hits) {
      if (this.#view.conversation(conversation)?.includes(account) !== true) continue;
      const [entry] = await this.#history.page(conversation, sequence, sequence);
      if (entry === undefined || entry.index !== id || entry.deleted === true) continue;
      bytes += Buffer.byteLength(JSON.stringify(entry)) + 1;
      if (bytes > replyBytes) return { messages, stoppedAt: messages.at(-1)?.index ?? null };
      messages.push(entry);
    }
    return { messages, stoppedAt: null };
  }
}

interface Page {
  readonly messages: readonly MessageEntry[];
  /** Index of the last message that fitted; null when all did. */
  readonly stoppedAt: number | null;
}
