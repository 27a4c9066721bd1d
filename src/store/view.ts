/** All reads of the database. They use neither `get` nor a lasting snapshot, because of the bug of LevelDB that the README describes. */
import type { AbstractIterator } from 'abstract-level';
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

export function onlyKey(key: string): Range {
  return { gte: key, lte: key, limit: 1 };
}

export function inLargePages(range: Range): Range {
  return { ...range, highWaterMarkBytes: LARGE_PAGE_BYTES };
}

/** Reads one range, once. */
export class Cursor {
  readonly #iterator: AbstractIterator<Database, string, Buffer>;

  constructor(iterator: AbstractIterator<Database, string, Buffer>) {
    this.#iterator = iterator;
  }

  async first(): Promise<Entry | undefined> {
    const [entry] = await this.#iterator.nextv(1);
    return entry;
  }

  async *entries(pageEntries = PAGE_ENTRIES): AsyncGenerator<Entry, void, undefined> {
    for (;;) {
      const page = await this.#iterator.nextv(pageEntries);
      if (page.length === 0) return;
      yield* page;
    }
  }

  /** For a large range that is read to its end: pages save a promise for each entry, and `level` reads the next while one is used. */
  async *pages(pageEntries = PAGE_ENTRIES): AsyncGenerator<readonly Entry[], void, undefined> {
    for (let page = await this.#iterator.nextv(pageEntries); page.length > 0;) {
      const next = this.#iterator.nextv(pageEntries);
      // It is not awaited if the caller stops.
      next.catch(() => undefined);
      yield page;
      page = await next;
    }
  }

  async close(): Promise<void> {
    await this.#iterator.close();
    dropNativeHandle(this.#iterator);
  }
}

/**
 * The native part of a closed iterator keeps a copy of its last page, whose size V8 does not know. The iterator often survives until a full
 * garbage collection, which is thousands of reads away if the heap is large. Without this reference, a minor collection frees the page.
 * The property is private to `classic-level`; `view.test.ts` checks the effect.
 */
function dropNativeHandle(iterator: object): void {
  const handle = Object.getOwnPropertySymbols(iterator).find(({ description }) => description === 'context');
  if (handle !== undefined) Reflect.set(iterator, handle, null);
}

/** `abstract-level` calls `snapshot.ref()` before each read of an iterator, and the original throws once the snapshot is closed. */
const noReferenceCounting = { ref: () => undefined, unref: () => undefined };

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
    ([name, range]) => [name, new Cursor(database.iterator<string, Buffer>({ snapshot, ...range }))] as const,
  );
  const released = snapshot.close();
  const close = async (): Promise<void> => {
    await Promise.all([released, ...cursors.map(([, cursor]) => cursor.close())]);
  };
  return { close, ...(Object.fromEntries(cursors) as Record<Name, Cursor>) };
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
