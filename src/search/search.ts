import { join } from 'node:path';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { AccountId, ChatEvent, ConversationId } from '../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../chat/vocabulary/view.ts';
import type { StateStore } from '../store/state-store.ts';
import { ChildIndex } from './child-index.ts';
import { Indexer } from './indexer.ts';
import type { Hit, Period, SearchIndex } from './ports.ts';
import { fileScope, scopesFor, senderScope } from './scopes.ts';
import type { Words } from './words.ts';

export interface SearchOptions {
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** False while the disk is low on space: the index is then not updated. */
  readonly hasFreeSpace: () => boolean;
}

export interface SearchQuestion {
  readonly account: AccountId;
  /** The conversations to search. The account must be allowed to read them. */
  readonly conversations: readonly ConversationView[];
  readonly words: Words;
  readonly from: AccountId | null;
  /** Absent: any time. */
  readonly period?: Period | undefined;
  /** Only files. */
  readonly hasFile?: boolean;
  /** Only messages with a lower log index; null: all. */
  readonly before: number | null;
  readonly limit: number;
}

export interface SearchAnswer {
  /** Newest messages first. */
  readonly hits: readonly Hit[];
  /** The index had all messages of these conversations. */
  readonly complete: boolean;
}

/** How long a search waits until the latest messages are indexed. */
const waitMs = 2_000;

/** Full-text search on one node. */
export class Search {
  readonly #index: SearchIndex;
  readonly #indexer: Indexer;
  #running = 0;

  constructor(index: SearchIndex, options: SearchOptions) {
    this.#index = index;
    this.#indexer = new Indexer({ ...options, index });
  }

  start(): void {
    this.#indexer.start();
  }

  async stop(): Promise<void> {
    await this.#indexer.stop();
    await this.#index.stop();
  }

  /** Number of messages that are missing in the index; null while unknown. */
  get missing(): number | null {
    return this.#indexer.missing;
  }

  get isAwaited(): boolean {
    return this.#running > 0;
  }

  alarms(): readonly string[] {
    return this.#indexer.isFailing ? ['search: the index of this node cannot be updated; see its log'] : [];
  }

  applied(events: readonly ChatEvent[]): void {
    this.#indexer.applied(events);
  }

  reset(): void {
    this.#indexer.reset();
  }

  /** Rejects with `CodedError` UNAVAILABLE if the index cannot be used now. */
  async find(question: SearchQuestion): Promise<SearchAnswer> {
    this.#running++;
    try {
      return await this.#find(question);
    } catch (error) {
      // The index may have been replaced by an empty one.
      this.#indexer.reset();
      throw error;
    } finally {
      this.#running--;
    }
  }

  async #find({ account, conversations, from, hasFile, ...question }: SearchQuestion): Promise<SearchAnswer> {
    const complete = await this.#indexer.covers(conversations, waitMs);
    const only: ConversationId | null = conversations.length === 1 ? (conversations[0]?.id ?? null) : null;
    const hits = await this.#index.find({
      ...question,
      scopes: scopesFor(account, conversations),
      also: [...(from === null ? [] : [senderScope(from)]), ...(hasFile ? [fileScope] : [])],
      conversation: only,
    });
    return { hits, complete };
  }
}

/** Opens the search with its index in `search/` of the data directory. */
export function openSearch(root: string, options: SearchOptions): Search {
  const { clock, logger } = options;
  const index = new ChildIndex(join(root, 'search', 'index.db'), clock, logger, () => search.isAwaited);
  const search: Search = new Search(index, options);
  return search;
}
