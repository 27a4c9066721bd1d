import type { Clock } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import { notedDamage } from './damage-note.ts';
import { type Database, type OpenLevel, openDatabase, openLevelOnDisk, readError } from './database.ts';
import { Generation } from './generation.ts';
import { type Pointer, stateDirectory, writePointer } from './pointer.ts';
import { confirmOpened, verifySeal } from './state-seal.ts';
import type { AppliedMark } from './state-store.ts';
import { type RowReader, verifyState } from './verify.ts';

export interface StateOptions {
  /** Absolute path of the data directory, for `level`, which opens its files itself. */
  readonly root: string;
  /** The data directory as a `Disk`. */
  readonly disk: Disk;
  readonly clock: Clock;
  readonly openLevel?: OpenLevel;
  /** Gets the rows while they are verified, which saves reading them again. */
  readonly readRows?: RowReader;
  /** Whether the batch that ends at `mark` may have compressed chunks, which older versions cannot read. Default: no. */
  readonly mayCompress?: (mark: AppliedMark) => boolean;
  /** Runs an action in a later turn of the event loop. Without it, a batch is compressed in one turn. */
  readonly defer?: (action: () => void) => void;
  /** Called after each batch. */
  readonly onBatch?: (batch: { readonly durationMs: number; readonly bytes: number }) => void;
}

/** Opens and verifies the directory of the pointer. */
export async function openGeneration(options: StateOptions, { number, made }: Pointer): Promise<Generation> {
  const damage = await notedDamage(options.disk, stateDirectory(number));
  if (damage !== null) throw damage;
  const tables = await verifySeal(options.disk, stateDirectory(number));
  const database = await openDirectory(options, number, !made);
  try {
    const state = await verifyState(database, options.readRows);
    await confirmOpened(options.disk, stateDirectory(number));
    if (!made) {
      await options.disk.syncDirectory('.');
      await writePointer(options.disk, { number, made: true });
    }
    return new Generation(number, database, state, tables);
  } catch (error) {
    await database.close();
    throw readError(error);
  }
}

/** An empty one, which the pointer does not name. */
export async function createGeneration(options: StateOptions, number: number): Promise<Generation> {
  const database = await openDirectory(options, number, true);
  try {
    return new Generation(number, database, await verifyState(database));
  } catch (error) {
    await database.close();
    throw readError(error);
  }
}

export function openDirectory(options: StateOptions, number: number, create: boolean): Promise<Database> {
  const path = `${options.root}/${stateDirectory(number)}`;
  return openDatabase(options.openLevel ?? openLevelOnDisk, path, create);
}
