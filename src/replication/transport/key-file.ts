/**
 * Files with one secret: 32 random bytes as 64 hex digits, readable by their owner only. `what` names the key in messages, for example "the
 * cluster key".
 */
import { generateKeySync } from 'node:crypto';
import { link, mkdtemp, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { syncParent } from '../../base/sync-parent.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { hexSecret } from '../../base/text-decoding.ts';

export const keyBytes = 32;
const othersMayRead = 0o077;

/** Creates the file atomically. Does nothing if it exists. */
export async function createKeyFile(path: string, what: string): Promise<void> {
  try {
    const directory = await mkdtemp(`${path}-`);
    try {
      await writeKey(join(directory, 'key'));
      await link(join(directory, 'key'), path);
    } finally {
      await rm(directory, { recursive: true });
    }
    await syncParent(path);
  } catch (error) {
    const code = errorCodeOf(error) ?? 'unknown error';
    if (code === 'EEXIST') return;
    throw new CodedError('KEY_MISSING', `${what} ${path} cannot be made: ${code}`, { cause: error });
  }
}

async function writeKey(path: string): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    const key = generateKeySync('hmac', { length: keyBytes * 8 }).export();
    await file.writeFile(`${key.toString('hex')}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Null if the file does not exist. Rejects with KEY_WRONG. */
export async function readKeyFile(path: string, what: string): Promise<Uint8Array | null> {
  let content: Uint8Array;
  try {
    const file = await open(path, 'r');
    try {
      const { mode } = await file.stat();
      if ((mode & othersMayRead) !== 0) {
        throw new CodedError('KEY_WRONG', `${what} ${path} may be read by others: chmod 600 it`);
      }
      content = await file.readFile();
    } finally {
      await file.close();
    }
  } catch (error) {
    const code = errorCodeOf(error) ?? 'unknown error';
    if (code === 'ENOENT') return null;
    if (error instanceof CodedError) throw error;
    throw new CodedError('KEY_WRONG', `${what} ${path} cannot be read: ${code}`, { cause: error });
  }
  const key = hexSecret(content, keyBytes);
  if (key === null) throw new CodedError('KEY_WRONG', `${what} ${path} is not ${keyBytes * 2} hex digits`);
  return key;
}
