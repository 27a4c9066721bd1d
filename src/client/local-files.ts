/**
 * Reads local files to send, and saves received ones: under a safe and free name, never over another file or through a link, and only when
 * complete. Never opens a saved file.
 */
import { randomBytes } from 'node:crypto';
import { constants } from 'node:fs';
import { copyFile, type FileHandle, link, mkdir, open, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { CodedError } from '../base/errors.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { numberedName, safeFileName } from '../protocol/file-name.ts';
import type { FileSource, FileTaker } from './ports.ts';

const maxNames = 10_000;
const fileMode = 0o600;
const directoryMode = 0o700;

/** The caller closes it. */
export interface OpenSource extends FileSource {
  close(): Promise<void>;
}

/** Rejects with the system's error, or BAD_REQUEST if `path` is not a regular file. */
export async function openSource(path: string): Promise<OpenSource> {
  // Without O_NONBLOCK, opening a pipe blocks until someone writes to it. Windows has no such flag.
  const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const state = await handle.stat();
    if (!state.isFile()) throw new CodedError('BAD_REQUEST', `${path} is not a file.`);
    return {
      name: basename(path),
      type: '',
      bytes: state.size,
      read: (from, to) => readExactly(handle, from, to),
      close: () => handle.close(),
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/**
 * Creates `directory` if absent and saves there what `fill` writes, under a safe form of `name`. Returns the path. If `fill` rejects, so
 * does this function, and no file remains.
 */
export async function saveFile(
  directory: string,
  name: string,
  fill: (take: FileTaker) => Promise<void>,
): Promise<string> {
  await mkdir(directory, { recursive: true, mode: directoryMode });
  const part = join(directory, `.${randomBytes(8).toString('hex')}.part`);
  const { O_WRONLY, O_CREAT, O_EXCL, O_NOFOLLOW } = constants;
  const handle = await open(part, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, fileMode);
  try {
    try {
      await fill((piece) => writeAll(handle, piece));
      await handle.sync();
    } finally {
      await handle.close();
    }
    return await linkToFreeName(part, directory, safeFileName(name));
  } finally {
    await rm(part, { force: true });
  }
}

async function linkToFreeName(part: string, directory: string, name: string): Promise<string> {
  for (let attempt = 1; attempt <= maxNames; attempt++) {
    const path = join(directory, numberedName(name, attempt));
    if (await linkExclusively(part, path)) return path;
  }
  throw new CodedError('BAD_REQUEST', `There are too many files named ${name} already.`);
}

/** False if anything exists at `path`, be it a file, a directory or a dangling link. */
async function linkExclusively(part: string, path: string): Promise<boolean> {
  try {
    await link(part, path);
    return true;
  } catch (error) {
    if (errorCodeOf(error) === 'EEXIST') return false;
  }
  // The file system may lack hard links.
  try {
    await copyFile(part, path, constants.COPYFILE_EXCL);
    return true;
  } catch (error) {
    if (errorCodeOf(error) === 'EEXIST') return false;
    throw error;
  }
}

async function writeAll(handle: FileHandle, piece: Uint8Array): Promise<void> {
  for (let at = 0; at < piece.length;) {
    const { bytesWritten } = await handle.write(piece, at);
    at += bytesWritten;
  }
}

async function readExactly(handle: FileHandle, from: number, to: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(to - from);
  for (let at = 0; at < bytes.length;) {
    const { bytesRead } = await handle.read(bytes, at, bytes.length - at, from + at);
    if (bytesRead === 0) throw new CodedError('BAD_REQUEST', 'The file became shorter while it was sent.');
    at += bytesRead;
  }
  return bytes;
}
