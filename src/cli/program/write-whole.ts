import { open, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { syncParent } from '../../base/sync-parent.ts';
import { errorCodeOf } from '../../base/system-error.ts';

const localErrors: ReadonlySet<string> = new Set([
  'EACCES',
  'EDQUOT',
  'EFBIG',
  'EIO',
  'EISDIR',
  'ENOENT',
  'ENOSPC',
  'ENOTDIR',
  'EPERM',
  'EROFS',
]);

/** Readable by the owner only. The file gets its name after an fsync. */
export async function writeWhole(
  file: string,
  content: AsyncIterable<string> | AsyncIterable<Uint8Array>,
): Promise<void> {
  if (await isDevice(file)) throw new CodedError('USAGE', `${file} is a device or pipe: name a file`);
  const part = `${file}.part`;
  // An existing file would keep its mode, or may be a link.
  await rm(part, { force: true });
  try {
    // A stream would open it later, perhaps after an early failure has removed it.
    const handle = await open(part, 'wx', 0o600);
    try {
      await writeFile(handle, content);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(part, file);
    await syncParent(file);
  } catch (error) {
    await rm(part, { force: true });
    const code = errorCodeOf(error) ?? '';
    // Reported as an error of this disk: asking another node does not help.
    if (localErrors.has(code))
      throw new CodedError('USAGE', `${file} cannot be written: ${code}`, { cause: error });
    throw error;
  }
}

/** A rename would replace it. `/dev/stdout` may lead to an ordinary file. */
async function isDevice(file: string): Promise<boolean> {
  const found = await stat(file).catch(() => null);
  return found !== null && (dirname(resolve(file)) === '/dev' || !(found.isFile() || found.isDirectory()));
}
