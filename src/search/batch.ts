import { KIB } from '../base/limits.ts';
import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { IndexBatch, IndexProgress, SearchDocument } from './ports.ts';
import type { RecentMessages } from './recent-messages.ts';

export const batchMessages = 256;
const batchBytes = 256 * KIB;

/** The content of one transaction. */
export class Batch {
  readonly progressById = new Map<ConversationId, IndexProgress>();
  readonly recent: RecentMessages;
  readonly #gone: readonly ConversationId[];
  readonly #documents: SearchDocument[] = [];
  readonly #removed: number[] = [];
  #bytes = 0;

  constructor(gone: readonly ConversationId[], recent: RecentMessages) {
    this.#gone = gone;
    this.recent = recent;
  }

  /** How many messages still fit. Conversations count too: removing their old messages takes a query for each. */
  get remaining(): number {
    return this.#bytes >= batchBytes || this.progressById.size + this.#gone.length >= batchMessages
      ? 0
      : Math.max(0, batchMessages - this.#documents.length - this.#removed.length);
  }

  get isEmpty(): boolean {
    return this.progressById.size + this.#gone.length === 0;
  }

  add(document: SearchDocument): void {
    this.#documents.push(document);
    this.#bytes += document.text.length;
  }

  remove(id: number): void {
    this.#removed.push(id);
  }

  take(): IndexBatch {
    const progressById = [...this.progressById];
    return { documents: this.#documents, progressById, gone: this.#gone, removed: this.#removed };
  }
}
