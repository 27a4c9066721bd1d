/**
 * Creates a backup from the data directory of a stopped node, for when a majority of the voters is lost. Works on a
 * copy: the directory is not changed, because the node may still be needed if the lost nodes return.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../base/clock.ts';
import { codedDisk } from '../base/coded-disk.ts';
import { CodedError } from '../base/errors.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { keepAtExit, removeAtExit } from '../base/temporary-paths.ts';
import { ChatMachine } from '../chat/machine.ts';
import { pathOf } from '../files/chunk-store.ts';
import { addressOf } from '../files/digest.ts';
import { FOUNDING_INDEX } from '../replication/formats/members.ts';
import { applyTail, findTail } from '../replication/replica/tail.ts';
import {
  type DataDirectory,
  type DataDirectoryOptions,
  LOG_DIRECTORY,
  openDataDirectory,
} from '../replication/storage/data-directory.ts';
import { ownerOf } from '../replication/storage/identity.ts';
import { noteDamage } from '../store/damage-note.ts';
import { stateDirectory, stateNumbers } from '../store/pointer.ts';
import { salvageState } from '../store/salvage.ts';
import { blankDamagedBlocks } from '../store/table-blocks.ts';
import { LogDamage } from '../wal/damage.ts';
import { nodeDisk } from '../wal/node-disk.ts';
import { Placeholders } from './placeholders.ts';
import type { Losses, SourceDamage } from './records.ts';
import { type BackupFiles, backupRecords } from './source.ts';
import { makeWorkingCopy } from './working-copy.ts';

export interface Survivor {
  readonly records: AsyncIterable<Uint8Array>;
  /** Why the log could not be used, so that the records have only the stored state. Null if it was used. */
  readonly logDamage: string | null;
  /** Removes the copy. */
  close(): Promise<void>;
}

/**
 * The copy is made in `scratch`, or else beside `root`. Rejects with CodedError DATA_LOCKED if the node is running, or with DATA_DAMAGED,
 * DATA_FOREIGN, DATA_NEWER or DISK_FAILED.
 */
export async function openSurvivor(root: string, clock: Clock, scratch?: string): Promise<Survivor> {
  const owner = await ownerOf(codedDisk(nodeDisk(root)));
  if (owner === null) throw new CodedError('DATA_FOREIGN', `${root} is not the data directory of a node.`);
  const copy = `${scratch === undefined ? root : join(scratch, `node-${owner.node}`)}.saving`;
  const options = { root: copy, disk: nodeDisk(copy), clock, ...owner, random53: () => 0 };
  return await attempt(root, options, keepState)
    .catch((error: unknown) => {
      if (!isStateDamage(error)) throw error;
      return attempt(root, options, error instanceof RebuildableDamage ? discardState : salvage);
    })
    .catch((error: unknown) => {
      if (!isStateDamage(error)) throw error;
      throw new CodedError('DATA_DAMAGED', `${error.message} Use another node's directory, or a backup.`);
    });
}

function isStateDamage(error: unknown): error is CodedError {
  return error instanceof CodedError && error.code === 'DATA_DAMAGED' && !(error instanceof LogDamage);
}

/** The log has every entry of the damaged state, so nothing is lost. */
class RebuildableDamage extends CodedError {}

/** Changes the working copy before it is opened. */
type Preparation = (options: DataDirectoryOptions) => Promise<Readonly<Losses>>;

const noLosses = { messages: 0, amendments: 0, pictures: 0 };

const keepState: Preparation = async () => noLosses;

const discardState: Preparation = async ({ disk }) => {
  for (const number of await stateNumbers(disk)) await noteDamage(disk, stateDirectory(number), 'unreadable');
  return noLosses;
};

const salvage: Preparation = async (options) => {
  const machine = new ChatMachine();
  const placeholders = new Placeholders(machine, Math.floor(options.clock.wallMs()));
  await salvageState({ ...options, readRows: (rows) => machine.load(rows) }, placeholders);
  return placeholders.losses;
};

/** Begins with a new copy, since an earlier attempt may have changed it. */
async function attempt(root: string, options: DataDirectoryOptions, prepare: Preparation): Promise<Survivor> {
  const { root: copy, disk, clock, cluster, node } = options;
  let data: OpenCopy | undefined;
  const close = async (): Promise<void> => {
    try {
      await data?.log.close();
      await data?.store.close();
    } finally {
      await remove(copy);
      keepAtExit(copy);
    }
  };
  await remove(copy);
  removeAtExit(copy);
  try {
    await makeWorkingCopy(root, copy);
    for (const number of await stateNumbers(disk)) await blankDamagedBlocks(disk, stateDirectory(number));
    const losses = await prepare(options);
    data = await openCopy(options);
    const { store, discarded } = data;
    const { entries, damage: tailDamage } = await findTail(data);
    const machine = new ChatMachine();
    await machine.load(store.rows());
    if ((await applyTail({ store, entries, machine })) === null)
      throw discarded ?? new CodedError('DATA_DAMAGED', 'The node has no state.');
    await verifyRecords(store, entries[0]?.index === FOUNDING_INDEX + 1);
    const nowMs = Math.floor(clock.wallMs());
    const fileBytes = machine.files.clusterBytes;
    const logDamage = data.logDamage ?? tailDamage;
    const damage = damageOf(losses, logDamage !== null);
    const records = backupRecords({ store, files: filesIn(root), cluster, node, nowMs, fileBytes, damage });
    return { records, logDamage, close };
  } catch (error) {
    // The first error is the cause.
    await close().catch(() => undefined);
    throw error;
  }
}

function damageOf(losses: Readonly<Losses>, log: boolean): SourceDamage | undefined {
  return log || Object.values(losses).some((count) => count > 0) ? { ...losses, log } : undefined;
}

/** Finds damage before the backup begins, since standard output cannot be rewound. */
async function verifyRecords(store: DataDirectory['store'], hasWholeLog: boolean): Promise<void> {
  try {
    for await (const _frame of (await store.exportSnapshot()).chunks);
  } catch (error) {
    throw hasWholeLog && isStateDamage(error) ? new RebuildableDamage(error.code, error.message) : error;
  }
}

interface OpenCopy extends DataDirectory {
  readonly logDamage: string | null;
}

/** Drops a damaged log from the copy, so that the state can still be saved. */
async function openCopy(options: DataDirectoryOptions): Promise<OpenCopy> {
  try {
    return { ...(await openDataDirectory(options)), logDamage: null };
  } catch (error) {
    // Unwraps the error: its advice to replace the node does not apply without a majority.
    const cause = error instanceof CodedError && error.cause instanceof CodedError ? error.cause : error;
    if (!(cause instanceof LogDamage) || cause.kind === 'version') throw cause;
    await options.disk.remove(LOG_DIRECTORY);
    return { ...(await openDataDirectory(options)), logDamage: cause.message };
  }
}

/** Reads chunks in place. A `ChunkStore` would remove those that are damaged. */
function filesIn(root: string): BackupFiles {
  const disk = codedDisk(nodeDisk(root));
  const read = async (address: string): Promise<Uint8Array> => {
    const content = await disk.read(pathOf(address)).catch((error: CodedError) => {
      if (error.code === 'DATA_DAMAGED' || errorCodeOf(error.cause) === 'EIO') return null;
      throw error;
    });
    if (content !== null && addressOf(content) === address) return content;
    throw new CodedError('UNAVAILABLE');
  };
  return { hold: () => () => undefined, reader: { read } };
}

async function remove(copy: string): Promise<void> {
  // A read-only file system refuses to remove even a missing file.
  if (existsSync(copy)) await rm(copy, { recursive: true });
}
