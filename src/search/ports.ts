import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { Words } from './words.ts';

/** A message to index. */
export interface SearchDocument {
  /** Log index of the message. */
  readonly id: number;
  readonly conversation: ConversationId;
  readonly sequence: number;
  readonly sentMs: number;
  readonly text: string;
  /** Includes those of its conversation. */
  readonly scopes: readonly string[];
}

/** How far a conversation is indexed. */
export interface IndexProgress {
  /** First and last message. */
  readonly first: number;
  readonly sequence: number;
  /** The last amendment that is included. */
  readonly revision: number;
}

/** The content of one transaction. */
export interface IndexBatch {
  readonly documents: readonly SearchDocument[];
  /** The progress after this batch. Messages before `first` are removed. */
  readonly progressById: readonly (readonly [ConversationId, IndexProgress])[];
  /** Deleted conversations. */
  readonly gone: readonly ConversationId[];
  /** Log indexes of deleted messages. They may be among `documents`, if they were deleted while the batch was gathered. */
  readonly removed: readonly number[];
}

/** Wall times: `sinceMs` is included, `untilMs` is not. */
export interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
}

export interface IndexQuestion {
  readonly words: Words;
  /** At least one of these must match. */
  readonly scopes: readonly string[];
  /** All of these must match. */
  readonly also: readonly string[];
  /** Absent: any time. */
  readonly period?: Period | undefined;
  /** Null: any conversation. */
  readonly conversation: ConversationId | null;
  /** Only messages with a lower log index; null: all. */
  readonly before: number | null;
  readonly limit: number;
}

export interface Hit {
  readonly id: number;
  readonly conversation: ConversationId;
  readonly sequence: number;
}

/** Must not change while it is iterated. */
export interface ProgressById extends Iterable<readonly [ConversationId, IndexProgress]> {
  get(id: ConversationId): IndexProgress | undefined;
  set(id: ConversationId, progress: IndexProgress): void;
  delete(id: ConversationId): void;
}

/**
 * Port: the index on disk. All methods reject with `CodedError` UNAVAILABLE if it cannot be used now. It can be replaced by an empty one at any
 * time; `write` and `find` then reject until `readProgress` is called.
 */
export interface SearchIndex {
  /** The caller may change the result. */
  readProgress(): Promise<ProgressById>;
  write(batch: IndexBatch): Promise<void>;
  /** Newest messages first. */
  find(question: IndexQuestion): Promise<readonly Hit[]>;
  stop(): Promise<void>;
}
