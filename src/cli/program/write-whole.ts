import { open, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { syncParent } from '../../base/sync-parent.ts';
import { errorCodeOf, isFileError } from '../../base/system-error.ts';
import { keepAtExit, removeAtExit } from '../../base/temporary-paths.ts';

/** Readable by the owner only. The file gets its name after an fsync. */
export async function writeWhole(
  file: string,
  content: AsyncIterable<string> | AsyncIterable<Uint8Array>,
): Promise<void> {
  if (await isDevice(file)) throw new CodedError('USAGE', `${file} is a device or pipe: name a file`);
  const part = `${file}.part`;
  try {
    // An existing file would keep its mode, or may be a link.
    await rm(part, { force: true });
    removeAtExit(part);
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
    // The first error is the cause.
    await rm(part, { force: true }).catch(() => undefined);
    // Reported as an error of this disk: asking another node does not help.
    if (isFileError(error))
      throw new CodedError('USAGE', `${file} cannot be written: ${errorCodeOf(error)}`, { cause: error });
    throw error;
  } finally {
    keepAtExit(part);
  }
}

/** A rename would replace it. `/dev/stdout` may lead to an ordinary file. */
async function isDevice(file: string): Promise<boolean> {
  const found = await stat(file).catch(() => null);
  return found !== null && (dirname(resolve(file)) === '/dev' || !(found.isFile() || found.isDirectory()));
}
