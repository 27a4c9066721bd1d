/**
 * Finds the newest unread mention in a conversation. A group's messages are searched once for all members, so a later edit or deletion
 * does not change the result.
 */
import { limits } from '../../base/limits.ts';
import type { TurnBudget } from '../../base/turn-budget.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import { mayMention } from '../../protocol/mentions.ts';
import { type HistoryReader, pageRecords } from '../reads/history.ts';
import { mentionsIn } from './mentions.ts';

/** The index is cleared when it exceeds either limit. */
const maxIndexed = { conversations: 10_000, mentions: 100_000 };

/** The messages from `first` to `last` have been searched. */
interface Searched {
  readonly id: ConversationId;
  first: number;
  last: number;
  /** Sequence of the newest mention of each account, and of `@all`. */
  readonly newest: Map<AccountId | 'all', number>;
  /** Resolves when the queued searches have ended. */
  idle: Promise<void>;
}

export class MentionIndex {
  readonly #view: Pick<ChatView, 'accountByName'>;
  readonly #history: Pick<HistoryReader, 'page'>;
  readonly #budget: TurnBudget;
  readonly #searched = new Map<ConversationId, Searched>();
  #mentions = 0;

  constructor(
    view: Pick<ChatView, 'accountByName'>,
    history: Pick<HistoryReader, 'page'>,
    budget: TurnBudget,
  ) {
    this.#view = view;
    this.#history = history;
    this.#budget = budget;
  }

  /** Returns the mention's sequence, or null. Covers the last `limits.historyMessages` messages, without replies in threads. */
  async newestUnread(account: AccountId, conversation: ConversationView): Promise<number | null> {
    const { id, kind, firstSequence, lastSequence: last } = conversation;
    const first = Math.max(firstSequence, conversation.read(account) + 1, last + 1 - limits.historyMessages);
    if (first > last) return null;
    // Direct conversations are not cached: an import can reuse their id for other messages.
    const searched = kind === 'direct' ? unsearched(id) : this.#entryOf(id);
    const search = searched.idle.then(() => this.#extend(searched, first, last));
    searched.idle = search.catch(() => undefined);
    await search;
    const newest = Math.max(searched.newest.get(account) ?? 0, searched.newest.get('all') ?? 0);
    return newest >= first ? newest : null;
  }

  #entryOf(id: ConversationId): Searched {
    if (this.#searched.size > maxIndexed.conversations || this.#mentions > maxIndexed.mentions) {
      this.#searched.clear();
      this.#mentions = 0;
    }
    const searched = this.#searched.get(id) ?? unsearched(id);
    this.#searched.set(id, searched);
    return searched;
  }

  async #extend(searched: Searched, first: number, last: number): Promise<void> {
    // Start a new range if there is none, or if it lies before all messages that a request can cover.
    if (searched.last === 0 || searched.last < last - limits.historyMessages) {
      searched.first = first;
      searched.last = first - 1;
    }
    await this.#search(searched, searched.last + 1, last);
    searched.last = Math.max(searched.last, last);
    await this.#search(searched, first, searched.first - 1);
    searched.first = Math.min(searched.first, first);
  }

  async #search(searched: Searched, first: number, last: number): Promise<void> {
    for (let from = first; from <= last; from += pageRecords) {
      const page = await this.#history.page(searched.id, from, Math.min(last, from + pageRecords - 1));
      for (const { sequence, thread, text } of page) {
        // A text full of names takes milliseconds.
        if (thread === undefined && mayMention(text))
          await this.#budget.run(this, () => this.#add(searched, sequence, text));
      }
    }
  }

  #add({ newest }: Searched, sequence: number, text: string): void {
    const { all, accounts } = mentionsIn(this.#view, text);
    for (const mentioned of all ? (['all'] as const) : accounts) {
      if (!newest.has(mentioned)) this.#mentions += 1;
      newest.set(mentioned, Math.max(sequence, newest.get(mentioned) ?? 0));
    }
  }
}

function unsearched(id: ConversationId): Searched {
  return { id, first: 1, last: 0, newest: new Map(), idle: Promise.resolve() };
}
