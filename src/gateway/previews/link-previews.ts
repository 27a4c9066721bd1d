import type { Clock } from '../../base/clock.ts';
import { KIB, MIB } from '../../base/limits.ts';
import { Semaphore } from '../../base/semaphore.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { Preview } from '../../protocol/operations/outbound.ts';
import { RetryLaterError } from '../http/problems.ts';
import { RequestLimits } from '../http/request-limits.ts';
import type { PagePreview, PreviewFetcher } from './preview-fetcher.ts';

interface Cached {
  readonly page: PagePreview | null;
  readonly untilMs: number;
  readonly bytes: number;
}

const keepMs = 3_600_000;
const keepFailureMs = 60_000;
const cacheBytes = 16 * MIB;
/** Estimate for the URL and the texts of an entry. */
const entryBytes = 4 * KIB;
/** For the queue, the page and its picture together. Below `limits.operationMs`, within which every request is answered. */
const deadlineMs = 4_000;
const concurrency = 8;
const maxWaiting = 128;
/** Fetches per minute and account. */
const quota = { name: 'previews', requests: 120 };

/** Caches and limits the previews of one node. All readers of a link share one fetch. */
export class LinkPreviews {
  readonly #fetcher: Pick<PreviewFetcher, 'fetch'>;
  readonly #clock: Clock;
  readonly #limits: RequestLimits;
  readonly #slots = new Semaphore(concurrency, maxWaiting);
  readonly #running = new Map<string, Promise<PagePreview | null>>();
  /** Oldest first. */
  readonly #cache = new Map<string, Cached>();
  #bytes = 0;

  constructor(fetcher: Pick<PreviewFetcher, 'fetch'>, clock: Clock) {
    this.#fetcher = fetcher;
    this.#clock = clock;
    this.#limits = new RequestLimits(clock);
  }

  /** Rejects with `CodedError` RATE_LIMITED or BUSY. */
  async of(account: AccountId, url: string): Promise<Preview | null> {
    const [address = ''] = url.split('#', 1);
    const cached = this.#cache.get(address);
    const isFresh = cached !== undefined && cached.untilMs > this.#clock.monotonicMs();
    const page = isFresh ? cached.page : await (this.#running.get(address) ?? this.#fetch(account, address));
    return page && { url, ...page };
  }

  #fetch(account: AccountId, url: string): Promise<PagePreview | null> {
    const state = this.#limits.take(quota, account);
    if (state?.isExceeded)
      throw new RetryLaterError('RATE_LIMITED', 'Too many previews.', state.resetSeconds * 1_000);
    const deadline = new AbortController();
    const timer = this.#clock.after(deadlineMs, () => deadline.abort());
    const running = this.#slots
      .run(async () => {
        const page = await this.#fetcher.fetch(url, deadline.signal);
        this.#keep(url, page, page === null || deadline.signal.aborted ? keepFailureMs : keepMs);
        return page;
      })
      .finally(() => {
        timer.cancel();
        this.#running.delete(url);
      });
    this.#running.set(url, running);
    return running;
  }

  #keep(url: string, page: PagePreview | null, forMs: number): void {
    this.#drop(url);
    const bytes = entryBytes + (page?.image?.data.length ?? 0);
    // Copied, since V8 keeps a whole page in memory for a slice of it.
    this.#cache.set(url, { page: structuredClone(page), bytes, untilMs: this.#clock.monotonicMs() + forMs });
    this.#bytes += bytes;
    for (const oldest of this.#cache.keys()) {
      if (this.#bytes <= cacheBytes) break;
      this.#drop(oldest);
    }
  }

  #drop(url: string): void {
    this.#bytes -= this.#cache.get(url)?.bytes ?? 0;
    this.#cache.delete(url);
  }
}
