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
import { applyTail, findTail } from '../replication/replica/tail.ts';
import {
  type DataDirectory,
  type DataDirectoryOptions,
  LOG_DIRECTORY,
  openDataDirectory,
} from '../replication/storage/data-directory.ts';
import { ownerOf } from '../replication/storage/identity.ts';
import { LogDamage } from '../wal/damage.ts';
import { nodeDisk } from '../wal/node-disk.ts';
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
    data = await openCopy({ root: copy, disk: nodeDisk(copy), clock, ...owner, random53: () => 0 });
    const { store, discarded } = data;
    const { entries, damage } = await findTail(data);
    const machine = new ChatMachine();
    await machine.load(store.rows());
    if ((await applyTail({ store, entries, machine })) === null) {
      const why =
        discarded === null ? 'The node has no state.' : `The state is damaged: ${discarded.message}`;
      throw new CodedError('DATA_DAMAGED', `${why} Use another node's directory, or a backup.`);
    }
    const nowMs = Math.floor(clock.wallMs());
    const fileBytes = machine.files.clusterBytes;
    const records = backupRecords({ store, files: filesIn(root), ...owner, nowMs, fileBytes });
    return { records, logDamage: data.logDamage ?? damage, close };
  } catch (error) {
    // The first error is the cause.
    await close().catch(() => undefined);
    throw error;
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
