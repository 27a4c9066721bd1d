/** Changes to the files and services of this machine, each only where something differs. */
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmod, chown, lstat, mkdir, open, readFile, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { syncParent } from '../../base/sync-parent.ts';

export interface Access {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

const permissions = 0o7777;

/** Rejects with CodedError DENIED and what the program has reported. */
export function run(program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { encoding: 'utf8' });
  if (status === 0) return stdout.trim();
  const why = error?.message ?? (stderr.trim() || `it ended with ${status}`);
  throw new CodedError('DENIED', `${[program, ...args].join(' ')}: ${why}`);
}

export function succeeds(program: string, ...args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: 'ignore' }).status === 0;
}

export class Changes {
  readonly #paths: string[] = [];

  /** Everything that was written or given another owner or mode. */
  get paths(): readonly string[] {
    return this.#paths;
  }

  async directory(path: string, access: Access): Promise<void> {
    const isNew = (await mkdir(path, { recursive: true, mode: access.mode })) !== undefined;
    const found = await lstat(path);
    // Root would write wherever a link leads.
    if (!found.isDirectory()) throw new CodedError('DENIED', `${path} is not a directory`);
    if (!isNew && hasAccess(found, access)) return;
    await chown(path, access.uid, access.gid);
    await chmod(path, access.mode);
    this.#paths.push(path);
  }

  /** Replaces the whole file at once. */
  async file(path: string, content: Uint8Array | string, access: Access): Promise<void> {
    const bytes = Buffer.from(content);
    const found = await lstat(path).catch(() => null);
    const isSame = found?.isFile() === true && hasAccess(found, access) && bytes.equals(await readFile(path));
    if (isSame) return;
    const temporary = join(dirname(path), `.new-${randomBytes(6).toString('hex')}`);
    const file = await open(temporary, 'wx', 0o600);
    try {
      await file.writeFile(bytes);
      await file.chown(access.uid, access.gid);
      await file.chmod(access.mode);
      await file.sync();
      await rename(temporary, path);
      await syncParent(path);
    } catch (error) {
      await rm(temporary, { force: true });
      throw error;
    } finally {
      await file.close();
    }
    this.#paths.push(path);
  }
}

function hasAccess(found: Access, { uid, gid, mode }: Access): boolean {
  return found.uid === uid && found.gid === gid && (found.mode & permissions) === mode;
}
