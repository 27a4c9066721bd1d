import type { AbstractChainedBatch, AbstractLevel } from 'abstract-level';
import { Level } from 'level';
import { CodedError } from '../base/errors.ts';
import { MIB } from '../base/limits.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { StateDamage } from './damage.ts';

export type Operation =
  | { readonly type: 'put'; readonly key: string; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: string };

/** A `level` database with text keys and binary values; tests use `memory-level`. */
export type Database = AbstractLevel<string | Buffer | Uint8Array, string, Buffer> & {
  /** `memory-level` has neither. */
  approximateSize?(start: string, end: string): Promise<number>;
  compactRange?(start: string, end: string): Promise<void>;
};

export type OpenBatch = AbstractChainedBatch<Database, string, Buffer>;

/** Creates a database without opening it. */
export type OpenLevel = (path: string) => Database;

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
  if (errorCodeOf(cause) === 'LEVEL_LOCKED') {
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
  if (errorCodeOf(error)?.endsWith('_NOT_OPEN') === true) {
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

/** The README explains why every batch is synced. `memory-level` ignores this option. */
const syncOptions = { sync: true };

/** Writes atomically and durably, after what `batch` has already. A chained batch takes a third of the time of an array of operations. */
export async function writeBatch(
  database: Database,
  operations: readonly Operation[],
  batch: OpenBatch = database.batch(),
): Promise<void> {
  for (const operation of operations) {
    if (operation.type === 'put') batch.put(operation.key, operation.value);
    else batch.del(operation.key);
  }
  await batch.write(syncOptions);
}
