import * as fs from 'node:fs';
import * as files from 'node:fs/promises';
import { dirname, join, normalize } from 'node:path';
import { assert } from '../base/assert.ts';
import type { Disk, DiskFile, WriteMode } from '../base/disk.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { spaceOf } from './file-system-space.ts';

const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;
/** A write blocks the thread only after `FAST_WRITES` in a row took at most `FAST_WRITE_MS` each. */
const FAST_WRITE_MS = 20;
const FAST_WRITES = 16;
const HEAD_BYTES = 16;

/** The file system below `root` as a `Disk`. Writes use callbacks, which are faster than promises. */
export function nodeDisk(root: string, nowMs = (): number => performance.now()): Disk {
  const at = (path: string): string => {
    const relative = normalize(path);
    assert(!relative.startsWith('..') && !relative.startsWith('/'), 'a path stays within the data directory');
    return join(root, relative);
  };
  /** Open in mode `through`, with their paths. */
  const watched = new Map<NodeFile, string>();
  const unwatch = (path: string): void => {
    for (const [file, own] of watched) if (`${own}/`.startsWith(`${path}/`)) watched.delete(file);
  };
  return {
    async list(directory) {
      const names = await files.readdir(at(directory)).catch(ifAbsent([]));
      return names.sort();
    },
    async read(path) {
      const content = await files.readFile(at(path)).catch(ifAbsent(null));
      return content === null ? null : toUint8Array(content);
    },
    replace(path, content) {
      unwatch(path);
      return replaceFile(at(path), content);
    },
    remove(path) {
      unwatch(path);
      return files.rm(at(path), { recursive: true, force: true });
    },
    makeDirectory: (path) => makeDirectory(at(path)),
    syncDirectory: (directory) => syncDirectory(at(directory)),
    space: async () => spaceOf(await files.statfs(root)),
    async findDeleted() {
      for (const [file, path] of watched) {
        const isDeleted = file.isOpen && ((await file.isDeletedFrom(at(path))) || (await file.isEmptied()));
        // It may have been closed or removed meanwhile.
        if (!file.isOpen) watched.delete(file);
        else if (isDeleted && watched.has(file)) return path;
      }
      return null;
    },
    async open(path, mode = 'buffered') {
      const file = await openFile(at(path), mode, nowMs);
      if (mode === 'through') watched.set(file, path);
      return file;
    },
  };
}

/** Converts a `Buffer`, whose `slice` shares memory, into a plain `Uint8Array`. */
function toUint8Array(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

function ifAbsent<Value>(value: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (error.code === 'ENOENT') return value;
    throw error;
  };
}

async function replaceFile(path: string, content: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  const handle = await files.open(temporary, 'w', FILE_MODE);
  try {
    await handle.writeFile(content);
    await handle.sync();
  } catch (error) {
    // On a full disk, each attempt would leave another part of a file.
    await files.unlink(temporary).catch(() => undefined);
    throw error;
  } finally {
    await handle.close();
  }
  await files.rename(temporary, path);
  await syncDirectory(dirname(path));
}

/** Creates a directory and syncs the parents of all new directories. */
async function makeDirectory(path: string, hasParent = false): Promise<void> {
  // Not `recursive`, which reports a full or read-only file system as ENOENT.
  try {
    await files.mkdir(path, DIRECTORY_MODE);
  } catch (error) {
    if ((await files.stat(path).catch(() => null))?.isDirectory() === true) return;
    if (errorCodeOf(error) !== 'ENOENT' || hasParent || dirname(path) === path) throw error;
    await makeDirectory(dirname(path));
    return makeDirectory(path, true);
  }
  await syncDirectory(dirname(path));
}

async function syncDirectory(path: string): Promise<void> {
  const handle = await files.open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function openFile(path: string, mode: WriteMode, nowMs: () => number): Promise<NodeFile> {
  const { O_RDWR, O_CREAT, O_DSYNC } = fs.constants;
  const flags = O_RDWR | O_CREAT | (mode === 'through' ? O_DSYNC : 0);
  return new Promise((resolve, reject) => {
    fs.open(path, flags, FILE_MODE, (error, descriptor) => {
      if (error) reject(error);
      else resolve(new NodeFile(descriptor, mode === 'through', nowMs));
    });
  });
}

class NodeFile implements DiskFile {
  isOpen = true;
  readonly #descriptor: number;
  readonly #isSynchronous: boolean;
  readonly #nowMs: () => number;
  /** Set by `truncate`, which O_DSYNC does not make durable. */
  #unsynced = false;
  /** Writes since the last slow one. */
  #fastWrites = 0;
  /** Its first bytes were seen, and were not all zero. */
  #hadContent = false;

  constructor(descriptor: number, isSynchronous: boolean, nowMs: () => number) {
    this.#descriptor = descriptor;
    this.#isSynchronous = isSynchronous;
    this.#nowMs = nowMs;
  }

  async write(bytes: Uint8Array, offset: number, mayBlock = false): Promise<void> {
    const blocks = mayBlock && this.#fastWrites >= FAST_WRITES;
    const startMs = this.#nowMs();
    for (let from = 0; from < bytes.length;) {
      const written = blocks
        ? fs.writeSync(this.#descriptor, bytes, from, bytes.length - from, offset + from)
        : await this.#writeInPool(bytes, from, offset + from);
      if (written === 0) throw new Error('the platform wrote nothing');
      from += written;
    }
    this.#fastWrites = this.#nowMs() - startMs > FAST_WRITE_MS ? 0 : this.#fastWrites + 1;
  }

  #writeInPool(bytes: Uint8Array, from: number, offset: number): Promise<number> {
    return new Promise((resolve, reject) => {
      fs.write(this.#descriptor, bytes, from, bytes.length - from, offset, (error, written) =>
        error ? reject(error) : resolve(written),
      );
    });
  }

  sync(): Promise<void> {
    if (this.#isSynchronous && !this.#unsynced) return Promise.resolve();
    return new Promise((resolve, reject) => {
      fs.fdatasync(this.#descriptor, (error) => {
        if (error) return reject(error);
        this.#unsynced = false;
        resolve();
      });
    });
  }

  truncate(bytes: number): Promise<void> {
    this.#unsynced = true;
    this.#hadContent = false;
    return new Promise((resolve, reject) => {
      fs.ftruncate(this.#descriptor, bytes, (error) => (error ? reject(error) : resolve()));
    });
  }

  /** False if that is not known. */
  async isDeletedFrom(path: string): Promise<boolean> {
    const hasNoLink = await new Promise<boolean>((resolve) =>
      fs.fstat(this.#descriptor, (error, stats) => resolve(error === null && stats.nlink === 0)),
    );
    // A file system that does not count links reports none for the path either.
    return hasNoLink && (await files.stat(path).catch(ifAbsent(null)))?.nlink !== 0;
  }

  /** As by log rotation. The next write restores the size, but leaves zeros before it. False if that is not known. */
  async isEmptied(): Promise<boolean> {
    if (!this.isOpen) return false;
    const head = new Uint8Array(HEAD_BYTES);
    const error = await new Promise((resolve) => fs.read(this.#descriptor, head, 0, HEAD_BYTES, 0, resolve));
    const hasContent = head.some((byte) => byte !== 0);
    this.#hadContent ||= hasContent;
    return error === null && this.#hadContent && !hasContent;
  }

  close(): Promise<void> {
    this.isOpen = false;
    return new Promise((resolve, reject) => {
      fs.close(this.#descriptor, (error) => (error ? reject(error) : resolve()));
    });
  }
}
