/** Backups in one directory, named after the time of their start, of which the newest are kept. */
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '../../base/errors.ts';

const pattern = /^conclave-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ\.backup(\.part)?$/;
/** Longer than any backup that is still being written goes without a change. */
const abandonedMs = 24 * 3_600_000;

/** For example `conclave-2026-12-24T03-00-00Z.backup`: without colons, which Windows and tar do not accept in names. */
export function backupName(nowMs: number): string {
  return `conclave-${new Date(nowMs).toISOString().slice(0, 19).replaceAll(':', '-')}Z.backup`;
}

/** Removes all but the newest `keep`, and what interrupted backups have left. Other files stay. Returns the removed names. */
export async function removeOldBackups(directory: string, keep: number, nowMs: number): Promise<string[]> {
  const own = (await readdir(directory)).filter((name) => pattern.test(name)).sort();
  // Ignore backups dated in the future, or the new one could be removed as the oldest.
  const whole = own.filter((name) => !name.endsWith('.part') && name <= backupName(nowMs));
  const removed = whole.slice(0, Math.max(0, whole.length - keep));
  for (const name of own.filter((each) => each.endsWith('.part'))) {
    const { mtimeMs } = await stat(join(directory, name));
    if (nowMs - mtimeMs > abandonedMs) removed.push(name);
  }
  for (const name of removed) await rm(join(directory, name));
  return removed;
}

/** Rejects with CodedError USAGE: a directory that is created where a disk should be mounted would fill the wrong disk. */
export async function requireDirectory(directory: string): Promise<void> {
  const found = await stat(directory).catch(() => null);
  if (found?.isDirectory() !== true)
    throw new CodedError('USAGE', `${directory} is not a directory: create it, or mount its disk`);
}
