/** Messages between a node and its search process. */
import type { Hit, IndexBatch, IndexProgress, IndexQuestion } from './ports.ts';

export type IndexOperation =
  | { readonly kind: 'progress'; readonly after: string; readonly limit: number }
  | { readonly kind: 'write'; readonly batch: IndexBatch }
  | { readonly kind: 'find'; readonly question: IndexQuestion };

export type IndexRequest = IndexOperation & { readonly id: number };

export type IndexAnswer =
  /** The process has started. */
  | { readonly id: null }
  | {
      readonly id: number;
      readonly kind: 'progress';
      readonly progressById: readonly (readonly [string, IndexProgress])[];
    }
  | { readonly id: number; readonly kind: 'written' }
  | { readonly id: number; readonly kind: 'found'; readonly hits: readonly Hit[] }
  | { readonly id: number; readonly kind: 'failed'; readonly cause: string };
