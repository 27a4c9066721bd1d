import { KIB } from '../base/limits.ts';
import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { IndexBatch, IndexProgress, SearchDocument } from './ports.ts';
import type { RecentMessages } from './recent-messages.ts';

export const batchMessages = 256;
const batchBytes = 256 * KIB;
/** Of expired messages and those of deleted conversations. Searches wait for a transaction, and a very long one is aborted. */
export const batchRemovals = 2_048;

/** The content of one transaction. */
export class Batch {
  readonly progressById = new Map<ConversationId, IndexProgress>();
  readonly recent: RecentMessages;
  readonly gone = new Set<ConversationId>();
  readonly #documents: SearchDocument[] = [];
  readonly #removed: number[] = [];
  #bytes = 0;
  #removals = 0;

  constructor(recent: RecentMessages) {
    this.recent = recent;
  }

  /** How many messages still fit. Conversations count too: removing their old messages takes a query for each. */
  get remaining(): number {
    return this.#bytes >= batchBytes || this.progressById.size + this.gone.size >= batchMessages
      ? 0
      : Math.max(0, batchMessages - this.#documents.length - this.#removed.length);
  }

  get isFull(): boolean {
    return this.remaining === 0 || this.#removals === batchRemovals;
  }

  get isEmpty(): boolean {
    return this.progressById.size + this.gone.size === 0;
  }

  add(document: SearchDocument): void {
    this.#documents.push(document);
    this.#bytes += document.text.length;
  }

  remove(id: number): void {
    this.#removed.push(id);
  }

  /** Reserves the removal of the indexed messages below a sequence, or of as many as fit. Returns the new first sequence. */
  trim({ first, sequence }: IndexProgress, below: number): number {
    const wanted = Math.max(0, Math.min(below, sequence + 1) - first);
    const count = Math.min(wanted, batchRemovals - this.#removals);
    this.#removals += count;
    return count < wanted ? first + count : Math.max(first, below);
  }

  take(): IndexBatch {
    const progressById = [...this.progressById];
    return { documents: this.#documents, progressById, gone: [...this.gone], removed: this.#removed };
  }
}
