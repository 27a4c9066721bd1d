import { crc32c } from '../base/crc.ts';
import type { Disk } from '../base/disk.ts';
import { MIB } from '../base/limits.ts';
import { StateDamage } from './damage.ts';

/**
 * Checksums of `level`'s files, written when it is closed and compared before it is opened again. `level` verifies
 * little of what it reads, and damaged files can make it return wrong data or abort the process.
 */
const SEAL = 'SEAL';
/** The tables that were not read, until the state has been opened with them. */
const UNREAD = 'SEAL.unread';
/** Tables that a start reads, newest first, so that its duration does not grow with the history. */
const READ_BYTES = 32 * MIB;
/** The files that `level` reads (`ParseFileName` in LevelDB). It recreates LOCK and LOG, and ignores files such as `.DS_Store`. */
const CONTENT = /^(CURRENT|MANIFEST-\d+|\d+\.(log|ldb|sst))$/;
const TABLE = /\.ldb$/;
const MANIFEST = /^MANIFEST-(\d+)$/;
const LINE = /^(\S+) (\d+) ([0-9a-f]{8})$/;

interface FileSum {
  readonly bytes: number;
  readonly checksum: number;
}

/** Checksums of tables. Tables never change, so closing reads only new ones. */
export type TableSums = ReadonlyMap<string, FileSum>;

/** Whether the state was closed and not opened since. */
export async function isSealed(disk: Disk, directory: string): Promise<boolean> {
  return (await disk.list(directory)).includes(SEAL);
}

/**
 * Compares the files with the seal and removes it. Older tables beyond `readBytes` are left to the checksums of their values, unless the
 * last start did not reach `confirmOpened`. Without a seal (the process was killed), nothing else is checked. Throws `StateDamage`.
 */
export async function verifySeal(disk: Disk, directory: string, readBytes = READ_BYTES): Promise<TableSums> {
  const names = (await disk.list(directory)).filter((name) => CONTENT.test(name));
  const sealed = await readSums(disk, `${directory}/${SEAL}`);
  if (sealed === null) return await verifyUnread(disk, directory, names);
  const present = new Set(names);
  const unread = new Map<string, FileSum>();
  let tableBytes = 0;
  for (const [name, sum] of [...sealed].reverse()) {
    // Seals of earlier versions list foreign files too.
    if (!CONTENT.test(name)) continue;
    if (!present.delete(name)) throw damage(`${directory}/${name} is missing`);
    if (TABLE.test(name)) tableBytes += sum.bytes;
    if (TABLE.test(name) && tableBytes > readBytes) unread.set(name, sum);
    else await verifyFile(disk, `${directory}/${name}`, sum);
  }
  for (const name of present) throw damage(`${directory}/${name} was added since the state was closed`);
  if (unread.size > 0) await writeSums(disk, `${directory}/${UNREAD}`, unread);
  await disk.remove(`${directory}/${SEAL}`);
  await disk.syncDirectory(directory);
  return new Map([...sealed].filter(([name]) => TABLE.test(name)));
}

/** `level` has opened the files and read all rows without aborting the process. */
export async function confirmOpened(disk: Disk, directory: string): Promise<void> {
  if (!(await disk.list(directory)).includes(UNREAD)) return;
  await disk.remove(`${directory}/${UNREAD}`);
  await disk.syncDirectory(directory);
}

/** A compaction may have replaced some of the tables. */
async function verifyUnread(disk: Disk, directory: string, names: readonly string[]): Promise<TableSums> {
  const unread = await readSums(disk, `${directory}/${UNREAD}`);
  const firstNew = firstNewNumber(names);
  const verified = new Map<string, FileSum>();
  for (const name of names) {
    const sum = Number.parseInt(name, 10) < firstNew ? unread?.get(name) : undefined;
    if (sum === undefined) continue;
    await verifyFile(disk, `${directory}/${name}`, sum);
    verified.set(name, sum);
  }
  return verified;
}

async function verifyFile(disk: Disk, path: string, sealed: FileSum): Promise<void> {
  const found = await checksumFile(disk, path);
  if (found?.bytes === sealed.bytes && found.checksum === sealed.checksum) return;
  throw damage(`${path} changed since the state was closed`);
}

/** Call it after `level` is closed. */
export async function writeSeal(disk: Disk, directory: string, known: TableSums): Promise<void> {
  const sums = new Map<string, FileSum>();
  const names = await disk.list(directory);
  const firstNew = firstNewNumber(names);
  for (const name of names) {
    if (!CONTENT.test(name)) continue;
    const unchanged = Number.parseInt(name, 10) < firstNew ? known.get(name) : undefined;
    if (unchanged === undefined) await syncFile(disk, `${directory}/${name}`);
    const sum = unchanged ?? (await checksumFile(disk, `${directory}/${name}`));
    if (sum !== null) sums.set(name, sum);
  }
  await disk.syncDirectory(directory);
  await writeSums(disk, `${directory}/${SEAL}`, sums);
}

/** `level` does not sync the table of a compaction that closing interrupts. After a power cut, it would differ from the seal. */
async function syncFile(disk: Disk, path: string): Promise<void> {
  const file = await disk.open(path);
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

async function writeSums(disk: Disk, path: string, sums: TableSums): Promise<void> {
  const text = Array.from(sums, ([name, { bytes, checksum }]) => `${name} ${bytes} ${hex(checksum)}\n`).join(
    '',
  );
  await disk.replace(path, Buffer.from(`${text}${hex(checksumOf(text))}\n`, 'latin1'));
}

/**
 * `level` numbers its files consecutively, and begins with a manifest when it is opened. A table with a higher number is new even if the
 * last seal had its name: closing interrupts a compaction, whose unfinished tables are removed and whose numbers are used again.
 */
function firstNewNumber(names: readonly string[]): number {
  return Math.min(...names.flatMap((name) => MANIFEST.exec(name)?.[1] ?? []).map(Number));
}

async function readSums(disk: Disk, path: string): Promise<TableSums | null> {
  const content = await disk.read(path);
  if (content === null) return null;
  const text = Buffer.from(content).toString('latin1');
  const end = text.lastIndexOf('\n', text.length - 2) + 1;
  const listed = text.slice(0, end);
  if (text.slice(end) !== `${hex(checksumOf(listed))}\n`) throw damage(`${path} is damaged`);
  const sums = new Map<string, FileSum>();
  for (const line of listed.split('\n').slice(0, -1)) {
    const [, name, bytes, checksum] = LINE.exec(line) ?? [];
    if (name === undefined) throw damage(`${path} is damaged`);
    sums.set(name, { bytes: Number(bytes), checksum: Number.parseInt(checksum ?? '', 16) });
  }
  return sums;
}

async function checksumFile(disk: Disk, path: string): Promise<FileSum | null> {
  const content = await disk.read(path);
  return content === null ? null : { bytes: content.length, checksum: crc32c(content) };
}

function checksumOf(text: string): number {
  return crc32c(Buffer.from(text, 'latin1'));
}

function hex(checksum: number): string {
  return checksum.toString(16).padStart(8, '0');
}

function damage(text: string): StateDamage {
  return new StateDamage('database', `${text}.`);
}
