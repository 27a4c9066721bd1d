import type { AbstractLevel, AbstractSnapshot } from 'abstract-level';
import { Level } from 'level';
import { CodedError } from '../base/errors.ts';
import { KIB, MIB } from '../base/limits.ts';
import { StateDamage } from './damage.ts';

export type Operation =
  | { readonly type: 'put'; readonly key: string; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: string };

/** A `level` database with text keys and binary values; tests use `memory-level`. */
export type Database = AbstractLevel<string | Buffer | Uint8Array, string, Buffer> & {
  /** `memory-level` does not have it. */
  compactRange?(start: string, end: string): Promise<void>;
};

export type Snapshot = AbstractSnapshot;

export interface Scan {
  readonly gte: string;
  readonly lt?: string;
  readonly lte?: string;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly snapshot?: Snapshot;
}

/** Creates a database without opening it. */
export type OpenLevel = (path: string) => Database;

const PAGE_ENTRIES = 1_000;
const PAGE_BYTES = 256 * KIB;
const WRITE_BUFFER_BYTES = 8 * MIB;
/** The least that `level` allows. An open table is mapped into memory, and holds its index there; the default of 1,000 maps 2 GiB. */
const OPEN_FILES = 74;

export const openLevelOnDisk: OpenLevel = (path) =>
  new Level<string, Buffer>(path, {
    keyEncoding: 'utf8',
    valueEncoding: 'buffer',
    createIfMissing: false,
    writeBufferSize: WRITE_BUFFER_BYTES,
    maxOpenFiles: OPEN_FILES,
  });

/** Errors that are not caused by damaged files. */
const RESOURCE_ERRORS = /no space|too many open files|permission denied|read-only/i;

/** Rejects with DATA_LOCKED, DISK_FAILED or `StateDamage`. */
export async function openDatabase(openLevel: OpenLevel, path: string, create: boolean): Promise<Database> {
  const database = openLevel(path);
  try {
    await database.open({ createIfMissing: create });
  } catch (error) {
    throw openError(path, error);
  }
  return database;
}

function openError(path: string, error: unknown): CodedError {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  const text = cause instanceof Error ? cause.message : String(cause);
  if (codeOf(cause) === 'LEVEL_LOCKED') {
    return new CodedError('DATA_LOCKED', `Another process uses ${path}.`, { cause });
  }
  if (RESOURCE_ERRORS.test(text)) {
    return new CodedError('DISK_FAILED', `The state cannot be opened: ${text}`, { cause });
  }
  return new StateDamage('database', `The state in ${path} cannot be opened: ${text}.`, {
    cause,
  });
}

/** Converts an error from reading an open database. */
export function readError(error: unknown): CodedError {
  if (error instanceof CodedError) return error;
  const text = error instanceof Error ? error.message : String(error);
  if (codeOf(error)?.endsWith('_NOT_OPEN') === true) {
    return new CodedError('UNAVAILABLE', 'The state is closed.', { cause: error });
  }
  if (RESOURCE_ERRORS.test(text)) {
    return new CodedError('DISK_FAILED', `The state cannot be read: ${text}`, { cause: error });
  }
  return new StateDamage('database', `The state cannot be read: ${text}.`, { cause: error });
}

/** Whether a write failed because `level` found damage in its own files during a compaction. */
export function isCorruption(error: unknown): boolean {
  return error instanceof Error && /^corruption|checksum mismatch|bad block/i.test(error.message);
}

function codeOf(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : null;
}

/** Use it instead of `get`, which can return an overwritten value: see the README. */
export async function readValue(
  database: Database,
  key: string,
  snapshot?: Snapshot,
): Promise<Buffer | undefined> {
  const [value] = await database.values({ gte: key, lte: key, limit: 1, snapshot }).all();
  return value;
}

/** Iterates over a range. */
export async function* scan(
  database: Database,
  options: Scan,
  pageEntries = 256,
): AsyncGenerator<readonly [key: string, value: Buffer], void, undefined> {
  const iterator = database.iterator<string, Buffer>(options);
  try {
    for (;;) {
      const page = await iterator.nextv(pageEntries);
      if (page.length === 0) return;
      yield* page;
    }
  } finally {
    await iterator.close();
  }
}

/** For a large range that is read to its end: pages save a promise for each entry, and `level` reads the next while one is used. */
export async function* scanPages(
  database: Database,
  options: Scan,
  pageEntries = PAGE_ENTRIES,
): AsyncGenerator<readonly (readonly [key: string, value: Buffer])[], void, undefined> {
  const paged = { ...options, highWaterMarkBytes: PAGE_BYTES };
  const iterator = database.iterator<string, Buffer>(paged);
  try {
    for (let page = await iterator.nextv(pageEntries); page.length > 0; ) {
      const next = iterator.nextv(pageEntries);
      // It is not awaited if the caller stops.
      next.catch(() => undefined);
      yield page;
      page = await next;
    }
  } finally {
    await iterator.close();
  }
}

/** The README explains why every batch is synced. `memory-level` ignores this option. */
const syncOptions = { sync: true };

/** Writes atomically and durably. A chained batch takes a third of the time of an array of operations. */
export async function writeBatch(database: Database, operations: readonly Operation[]): Promise<void> {
  const batch = database.batch();
  for (const operation of operations) {
    if (operation.type === 'put') batch.put(operation.key, operation.value);
    else batch.del(operation.key);
  }
  await batch.write(syncOptions);
}
