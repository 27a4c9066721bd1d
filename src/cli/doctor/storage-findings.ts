import { lacksInodes } from '../../base/inodes.ts';
import type { Checkup } from '../../gateway/operations/checkup.ts';
import { type Finding, good, look, wrong } from './verdicts.ts';

const syncSlowMs = 20;
const syncWrongMs = 200;

export function storageFindings(checkup: Checkup, about: string): readonly Finding[] {
  return [space(checkup, about), fsync(checkup, about), files(checkup, about)];
}

function space({ disk }: Checkup, about: string): Finding {
  const low = disk.lowBytes ?? 0;
  const hasFewInodes = lacksInodes(disk, 'files', 2);
  const inodes = hasFewInodes ? `, and only ${disk.inodes?.free} inodes` : '';
  const text = `${megabytes(disk.freeBytes)} of ${megabytes(disk.totalBytes)} free${inodes}`;
  const remedy = 'docs/operations.md, "A full disk"';
  if (disk.freeBytes < low || lacksInodes(disk, 'low')) return wrong('room', about, text, remedy);
  if (disk.freeBytes < 4 * low || hasFewInodes) return look('room', about, text, remedy);
  return good('room', about, text);
}

function fsync({ syncMs }: Checkup, about: string): Finding {
  const text = `${syncMs.median.toFixed(1)} ms median, ${syncMs.slowest.toFixed(1)} ms maximum`;
  const remedy = 'Every message waits for an fsync on a majority. Use a faster or less busy disk.';
  if (syncMs.median > syncWrongMs) return wrong('fsync', about, text, remedy);
  return syncMs.median > syncSlowMs ? look('fsync', about, text, remedy) : good('fsync', about, text);
}

function files({ missingChunks, goneChunks = 0, uncheckedFiles = 0 }: Checkup, about: string): Finding {
  if (goneChunks > 0)
    return look('files', about, `${goneChunks} parts are on no node`, 'docs/files.md, "Lost files"');
  if (missingChunks > 0) {
    const remedy = 'They are copied from other nodes, which must run, if this disk has room.';
    return look('files', about, `${missingChunks} parts are missing`, remedy);
  }
  if (uncheckedFiles === 0) return good('files', about, 'complete');
  const remedy = 'A node checks its files after each start. Ask again in a few minutes.';
  return look('files', about, `${uncheckedFiles} files are not checked yet`, remedy);
}

function megabytes(bytes: number): string {
  return bytes >= 10 * 2 ** 30 ? `${Math.round(bytes / 2 ** 30)} GiB` : `${Math.round(bytes / 2 ** 20)} MiB`;
}
