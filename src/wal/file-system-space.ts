import type { StatsFs } from 'node:fs';
import type { DiskSpace } from '../base/disk.ts';

/** From statfs(2). Others have no fixed number of inodes, and may report none as free. */
const typesWithInodes = { ext: 0xef53, xfs: 0x58465342, tmpfs: 0x01021994 };

/** Blocks are counted in `frsize`. On local file systems it equals `bsize`. */
export function spaceOf(stats: StatsFs): DiskSpace {
  const blockBytes = stats.frsize;
  const space = { freeBytes: stats.bavail * blockBytes, totalBytes: stats.blocks * blockBytes };
  const hasInodes = stats.files > 0 && Object.values(typesWithInodes).includes(stats.type);
  return hasInodes ? { ...space, inodes: { free: stats.ffree, total: stats.files } } : space;
}
