/** All reads of the database. They use neither `get` nor a lasting snapshot, because of the bug of LevelDB that the README describes. */
import type { AbstractIterator, AbstractSnapshot } from 'abstract-level';
import { CodedError } from '../base/errors.ts';
import { KIB } from '../base/limits.ts';
import type { Database } from './database.ts';

export type Entry = readonly [key: string, value: Buffer];

export interface Range {
  readonly gt?: string;
  readonly gte?: string;
  readonly lt?: string;
  readonly lte?: string;
  readonly reverse?: boolean;
  readonly limit?: number;
  /** `level` ends a page at this size; the default is 16 KiB. */
  readonly highWaterMarkBytes?: number;
}

/** Ranges of the database as of one moment. Their tables stay on the disk until it is closed. */
export type View<Name extends string> = Readonly<Record<Name, Cursor>> & { close(): Promise<void> };

const PAGE_ENTRIES = 1_000;
const LARGE_PAGE_BYTES = 256 * KIB;
/** Discarding a smaller page is not worth a call into the thread pool. */
const DISCARD_BYTES = 2 * KIB;

export function onlyKey(key: string): Range {
  return { gte: key, lte: key, limit: 1 };
}

export function inLargePages(range: Range): Range {
  return { ...range, highWaterMarkBytes: LARGE_PAGE_BYTES };
}

const ignore = (): void => undefined;

/** Reads one range, once. */
export class Cursor {
  readonly #iterator: AbstractIterator<Database, string, Buffer>;
  /** Not an `AbortSignal`: `abstract-level` would refuse the read after the abort, which is the one that frees the page. */
  readonly #signal = new EventTarget();
  /** Counted here, because `abstract-level` would also skip that read at its limit. */
  #remaining: number;
  #reading = Promise.resolve();
  #lastPage: readonly Entry[] = [];
  #isClosed = false;

  constructor(
    database: Database,
    { limit = Number.POSITIVE_INFINITY, ...range }: Range,
    snapshot: AbstractSnapshot,
  ) {
    const signal = this.#signal as AbortSignal;
    this.#iterator = database.iterator<string, Buffer>({ ...range, snapshot, signal });
    this.#remaining = limit;
  }

  async first(): Promise<Entry | undefined> {
    const [entry] = await this.#next(1);
    return entry;
  }

  async *entries(pageEntries = PAGE_ENTRIES): AsyncGenerator<Entry, void, undefined> {
    for (;;) {
      const page = await this.#next(pageEntries);
      if (page.length === 0) return;
      yield* page;
    }
  }

  /** For a large range that is read to its end: pages save a promise for each entry, and `level` reads the next while one is used. */
  async *pages(pageEntries = PAGE_ENTRIES): AsyncGenerator<readonly Entry[], void, undefined> {
    for (let page = await this.#next(pageEntries); page.length > 0; ) {
      const next = this.#next(pageEntries);
      yield page;
      page = await next;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reading;
    // It rejects when it succeeds, and when the database has closed the iterator.
    await this.#discardPage().catch(ignore);
    await this.#iterator.close();
  }

  #next(entries: number): Promise<readonly Entry[]> {
    const page = this.#read(Math.min(entries, this.#remaining));
    // The error is the caller's, who may have stopped and not await it.
    this.#reading = page.then(ignore, ignore);
    return page;
  }

  async #read(entries: number): Promise<readonly Entry[]> {
    if (this.#isClosed) throw new CodedError('UNAVAILABLE', 'The view of the state is closed.');
    const page = entries > 0 ? await this.#iterator.nextv(entries) : [];
    this.#remaining -= page.length;
    if (page.length > 0) this.#lastPage = page;
    return page;
  }

  /** Frees the native copy of the last page with an aborted read. The README has the reason. */
  async #discardPage(): Promise<void> {
    const page = this.#lastPage;
    this.#lastPage = [];
    const [key] = page.at(-1) ?? [];
    if (key === undefined || bytesOf(page) < DISCARD_BYTES) return;
    this.#signal.dispatchEvent(new Event('abort'));
    await this.#iterator.nextv(1);
    // No rejection: the iterator is at its end, where it reads only after a seek.
    this.#iterator.seek(key);
    await this.#iterator.nextv(1);
  }
}

/** `readKeys` gets no values. */
function bytesOf(page: readonly (readonly [string, Buffer | undefined])[]): number {
  return page.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
}

/** `abstract-level` calls `snapshot.ref()` before each read of an iterator, and the original throws once the snapshot is closed. */
const noReferenceCounting = { ref: ignore, unref: ignore };

/**
 * Closes its snapshot before it returns. An iterator of LevelDB needs one only while it is created: it copies the sequence number
 * and retains the tables of that moment (`DBImpl::NewIterator`).
 */
export function openView<Name extends string>(
  database: Database,
  ranges: Readonly<Record<Name, Range>>,
): View<Name> {
  const snapshot = Object.assign(database.snapshot(), noReferenceCounting);
  const cursors = Object.entries<Range>(ranges).map(
    ([name, range]) => [name, new Cursor(database, range, snapshot)] as const,
  );
  const released = snapshot.close();
  const close = async (): Promise<void> => {
    await Promise.all([released, ...cursors.map(([, cursor]) => cursor.close())]);
  };
  return { ...(Object.fromEntries(cursors) as Record<Name, Cursor>), close };
}

/** Opens the view before it returns, and closes it after `read`. */
export async function withView<Name extends string, Result>(
  database: Database,
  ranges: Readonly<Record<Name, Range>>,
  read: (view: View<Name>) => Promise<Result>,
): Promise<Result> {
  const view = openView(database, ranges);
  try {
    return await read(view);
  } finally {
    await view.close();
  }
}

export async function* scan(
  database: Database,
  range: Range,
  pageEntries?: number,
): AsyncGenerator<Entry, void, undefined> {
  const view = openView(database, { range });
  try {
    yield* view.range.entries(pageEntries);
  } finally {
    await view.close();
  }
}

export function readKeys(database: Database, range: Range): Promise<string[]> {
  const withoutValues = { ...inLargePages(range), values: false };
  return withView(database, { withoutValues }, async (view) => {
    const keys: string[] = [];
    for await (const page of view.withoutValues.pages()) for (const [key] of page) keys.push(key);
    return keys;
  });
}
