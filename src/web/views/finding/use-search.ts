/** Full-text search while the user types. Only the response to the latest query counts. */

import { useEffect, useRef, useState } from 'preact/hooks';
import { errorTable } from '../../../base/errors.ts';
import type { FindRequest } from '../../../protocol/operations.ts';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { useApp, useTexts } from '../context.ts';

const resultsPerPage = 30;
/** Delay before repeating a query to a busy node or an incomplete index. */
const retryMs = 1_500;

export interface SearchResults {
  readonly messages: readonly MessageEntry[];
  /** Null: no more pages. */
  readonly next: number | null;
  readonly complete: boolean;
}

export interface Search {
  readonly found: SearchResults | null;
  readonly error: string | null;
  readonly isSearching: boolean;
  /** Null clears the results. */
  search(query: FindRequest | null): void;
  /** Loads the next page of results. */
  loadMore(): void;
}

export function useSearch(): Search {
  const app = useApp();
  const texts = useTexts();
  const [found, setFound] = useState<SearchResults | null>(null);
  const [error, setError] = useState<string | null>(null);
  const [isSearching, setSearching] = useState(false);
  const latest = useRef<FindRequest | null>(null);
  useEffect(
    () => () => {
      latest.current = null;
    },
    [],
  );

  const run = async (query: FindRequest, previous: SearchResults | null): Promise<void> => {
    latest.current = query;
    const before = previous?.next ?? null;
    const page = before === null ? {} : { before };
    setSearching(true);
    const outcome = await app.client.ask({ ...query, limit: resultsPerPage, ...page });
    if (latest.current !== query) return;
    // Repeat the query, unless the user has changed it.
    const isRetryable = outcome.kind === 'rejection' && errorTable[outcome.code].retry;
    if (previous === null && (isRetryable || (outcome.kind === 'receipt' && !outcome.value.complete))) {
      setTimeout(() => {
        if (latest.current === query) void run(query, null);
      }, retryMs);
      if (isRetryable) return;
    }
    setSearching(false);
    setError(outcome.kind === 'receipt' ? null : texts.search.failed);
    if (outcome.kind !== 'receipt') return;
    const { messages, next, complete } = outcome.value;
    setFound({ messages: [...(previous?.messages ?? []), ...messages], next, complete });
  };
  const search = (query: FindRequest | null): void => {
    if (query !== null) {
      void run(query, null);
      return;
    }
    latest.current = null;
    setSearching(false);
    setFound(null);
  };
  const loadMore = (): void => {
    if (latest.current !== null) void run({ ...latest.current }, found);
  };
  return { found, error, isSearching, search, loadMore };
}
