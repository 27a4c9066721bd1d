/** Copies the log and the state of a stopped node. Opening them repairs and rewrites files, so the originals are only read. */
import { access, constants, cp, mkdir, readdir, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '../base/errors.ts';
import { LOG_DIRECTORY } from '../replication/storage/data-directory.ts';
import { type Database, openDatabase, openLevelOnDisk } from '../store/database.ts';
import { stateDirectory, stateNumbers } from '../store/pointer.ts';
import { nodeDisk } from '../wal/node-disk.ts';

/** Creates the directory `copy`. Rejects with CodedError DATA_LOCKED if the node runs, or with DISK_FAILED. */
export async function makeWorkingCopy(root: string, copy: string): Promise<void> {
  const locks: Database[] = [];
  try {
    await mkdir(copy, { mode: 0o700 });
    const states = (await stateNumbers(nodeDisk(root))).map(stateDirectory);
    for (const state of states) {
      const lock = await takeLock(join(root, state, 'LOCK'), join(copy, `lock-${state}`));
      if (lock !== null) locks.push(lock);
    }
    const needed = ['identity.json', 'CURRENT-STATE', LOG_DIRECTORY, ...states];
    const names = (await readdir(root)).filter((name) => needed.includes(name));
    const before = await versionsOf(root, names);
    for (const name of names) await cp(join(root, name), join(copy, name), copyOptions);
    // A read-only view of a running node cannot be locked.
    if ((await versionsOf(root, names)) !== before) throw new CodedError('DATA_LOCKED');
  } catch (error) {
    throw explained(error, root, copy);
  } finally {
    for (const lock of locks) await lock.close();
  }
}

const copyOptions = {
  recursive: true,
  dereference: true,
  // Closing any descriptor of a file releases the process's lock on it (fcntl(2)).
  filter: (path: string) => !path.endsWith('/LOCK'),
};

/**
 * Node.js cannot lock a file, so this opens an empty database whose LOCK is a link to `file`. Unlike `checkUnlocked`, it does not open the
 * node's state. Null if the file is missing or read-only.
 */
async function takeLock(file: string, directory: string): Promise<Database | null> {
  try {
    await access(file, constants.W_OK);
  } catch {
    return null;
  }
  await mkdir(directory);
  await symlink(file, join(directory, 'LOCK'));
  return await openDatabase(openLevelOnDisk, directory, true);
}

/** Changes when one of the files, or one in the directories, is written. */
async function versionsOf(root: string, names: readonly string[]): Promise<string> {
  let versions = '';
  for (const name of names) {
    const path = join(root, name);
    const found = await stat(path);
    versions += `${name} ${found.size} ${found.mtimeMs}\n`;
    if (found.isDirectory()) versions += await versionsOf(path, await readdir(path));
  }
  return versions;
}

function explained(cause: unknown, root: string, copy: string): CodedError {
  if (cause instanceof CodedError && cause.code === 'DATA_LOCKED')
    return new CodedError('DATA_LOCKED', `Another process uses ${root}. Stop the node first.`, { cause });
  const text = cause instanceof Error ? cause.message : String(cause);
  return new CodedError(
    'DISK_FAILED',
    `${root} could not be copied to ${copy}: ${text}. --scratch DIR names another place for the copy.`,
    { cause },
  );
}
