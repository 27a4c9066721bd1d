import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorCodeOf } from './system-error.ts';

/** Some systems and network shares cannot sync a directory, and one may be writable without being readable. */
const unsupported: ReadonlySet<unknown> = new Set(['EACCES', 'EINVAL', 'EISDIR', 'ENOTSUP', 'EPERM']);

/** Makes the name of a new or renamed file durable, where that is possible. For files outside the data directory. */
export async function syncParent(path: string): Promise<void> {
  try {
    const directory = await open(dirname(path), 'r');
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  } catch (error) {
    if (!unsupported.has(errorCodeOf(error))) throw error;
  }
}
