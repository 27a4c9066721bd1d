/** Mutants that handle disk failures wrongly. */
import { crc32c } from '../../../src/base/crc.ts';
import type { Disk, DiskFile } from '../../../src/base/disk.ts';
import type { Operation } from '../../../src/store/database.ts';
import { decodeHead, encodeDigest, encodeHead, encodeLink, encodeMark } from '../../../src/store/head.ts';
import { HEAD_KEY, linkKey, STREAMS_KEY, withoutPrefix } from '../../../src/store/keys.ts';
import { RowIndex } from '../../../src/store/row-index.ts';
import { StreamIndex } from '../../../src/store/stream-index.ts';
import { addHeader, unwrapValue, valueChecksum, wrapValue } from '../../../src/store/value.ts';
import type { LevelFiles } from '../level-files.ts';
import type { Machine } from '../machine.ts';
import { DISK_SPACE } from '../simulated-node.ts';
import { type Mutant, wired } from './mutant.ts';

/** Returns the disk with wrapped files. */
function withFiles(disk: Disk, change: (file: DiskFile) => DiskFile): Disk {
  return { ...plainDisk(disk), open: async (path, mode) => change(await disk.open(path, mode)) };
}

/** Returns an object with the disk's methods as fields, so that some can be replaced. */
function plainDisk(disk: Disk): Disk {
  return {
    list: (directory) => disk.list(directory),
    space: () => disk.space(),
    read: (path) => disk.read(path),
    replace: (path, content) => disk.replace(path, content),
    remove: (path) => disk.remove(path),
    makeDirectory: (path) => disk.makeDirectory(path),
    syncDirectory: (directory) => disk.syncDirectory(directory),
    open: (path, mode) => disk.open(path, mode),
  };
}

const carryOn = (error: unknown, code: string): void => {
  if (!(error instanceof Error) || !error.message.startsWith(code)) throw error;
};

const failedFsync: Mutant = {
  name: 'carry-on-after-failed-fsync',
  description: 'ignores a failed fsync',
  profile: 'storage',
  wiring: wired({
    disk: (disk) =>
      withFiles(disk, (file) => ({
        write: (bytes, offset) => file.write(bytes, offset).catch((error: unknown) => carryOn(error, 'EIO')),
        sync: () => file.sync().catch((error: unknown) => carryOn(error, 'EIO')),
        truncate: (bytes) => file.truncate(bytes),
        close: () => file.close(),
      })),
  }),
};

const fullDisk: Mutant = {
  name: 'carry-on-after-full-disk',
  description: 'ignores free space and treats failed writes as successful',
  profile: 'disk-space',
  wiring: wired({
    disk: (disk) => ({
      ...withFiles(disk, (file) => ({
        write: (bytes, offset) =>
          file.write(bytes, offset).catch((error: unknown) => carryOn(error, 'ENOSPC')),
        sync: () => file.sync(),
        truncate: (bytes) => file.truncate(bytes),
        close: () => file.close(),
      })),
      space: async () => ({ freeBytes: 1e12, totalBytes: 1e12 }),
    }),
  }),
};

/** Machines whose disk was nearly full at some time. */
const wereFull = new WeakSet<Machine>();

const fullForEver: Mutant = {
  name: 'full-forever',
  description: 'reports low disk space forever, so that writes stay refused',
  profile: 'disk-space',
  wiring: wired({
    disk: (disk, { machine }) => ({
      ...plainDisk(disk),
      space: async () => {
        const { freeBytes, totalBytes } = await disk.space();
        if (freeBytes < DISK_SPACE.lowBytes) wereFull.add(machine);
        return { freeBytes: wereFull.has(machine) ? DISK_SPACE.lowBytes - 1 : freeBytes, totalBytes };
      },
    }),
  }),
};

const directoryNotSynced: Mutant = {
  name: 'directory-not-synced',
  description: 'creates files without syncing their directory',
  profile: 'storage',
  wiring: wired({ disk: (disk) => ({ ...plainDisk(disk), syncDirectory: async () => undefined }) }),
};

/** Simulates a store without links between batches: the remaining rows look consistent. */
function closeHole(files: LevelFiles): void {
  const { keys, values } = files.content;
  const operations: Operation[] = [];
  const rows = new RowIndex();
  const streams = new StreamIndex();
  let head = null;
  for (const [i, key] of keys.entries()) {
    const value = values[i];
    if (value === undefined) continue;
    const content = unwrapValue(key, value);
    if (key === HEAD_KEY) head = decodeHead(content);
    else if (key.startsWith('l!')) operations.push({ type: 'del', key });
    else if (key.startsWith('r!')) rows.put(withoutPrefix(key), valueChecksum(value));
    else if (key.startsWith('h!')) streams.put(withoutPrefix(key), value);
  }
  if (head === null) return;
  const { mark } = head;
  const chain = crc32c(encodeMark(mark));
  const link = { number: 1, firstIndex: 1, lastIndex: mark.index, chainBefore: 0, chain };
  const put = (key: string, content: Uint8Array): void =>
    void operations.push({ type: 'put', key, value: wrapValue(key, content) });
  put(linkKey(1), encodeLink(link));
  put(STREAMS_KEY, encodeDigest(streams.digest));
  put(HEAD_KEY, encodeHead({ mark, batch: { number: 1, chain, oldestLink: 1 }, rows: rows.digest }));
  files.begin(operations);
  files.end(operations);
}

const holeNotNoticed: Mutant = {
  name: 'missing-batches-ignored',
  description: 'does not detect missing batches of the state',
  profile: 'storage',
  wiring: wired({
    openLevel:
      (open, { machine }) =>
      (path) => {
        for (const files of machine.disk.levels.values()) if (files.hasHole) closeHole(files);
        return open(path);
      },
  }),
};

/** Simulates a store without checksums. Returns false if nothing changed. */
function acceptDamagedValues(files: LevelFiles): boolean {
  const { keys, values } = files.content;
  const operations: Operation[] = [];
  for (const [i, key] of keys.entries()) {
    const value = values[i];
    if (value === undefined) continue;
    const sealed = addHeader(key, Buffer.from(value));
    if (!sealed.equals(value)) operations.push({ type: 'put', key, value: sealed });
  }
  files.begin(operations);
  files.end(operations);
  return operations.length > 0;
}

const bitsBelieved: Mutant = {
  name: 'checksums-ignored',
  description: 'does not detect changed bits in the stored state',
  profile: 'damage',
  wiring: wired({
    openLevel:
      (open, { machine }) =>
      (path) => {
        for (const files of machine.disk.levels.values()) if (acceptDamagedValues(files)) closeHole(files);
        return open(path);
      },
  }),
};

const chunkNotSynced: Mutant = {
  name: 'chunk-not-synced',
  description: 'reports chunks of files as durable before the fsync',
  profile: 'files',
  wiring: wired({
    disk: (disk) => ({
      ...plainDisk(disk),
      replace: async (path, content) => {
        if (!path.startsWith('files/')) return disk.replace(path, content);
        const file = await disk.open(path);
        await file.write(content, 0);
      },
    }),
  }),
};

export const storageMutants: readonly Mutant[] = [
  failedFsync,
  fullDisk,
  fullForEver,
  directoryNotSynced,
  holeNotNoticed,
  bitsBelieved,
  chunkNotSynced,
];
