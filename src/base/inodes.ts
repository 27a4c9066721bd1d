import type { DiskSpace } from './disk.ts';

/** With fewer free inodes, a node stores no chunks, is low on space, or accepts no entries. */
const marks = { files: 2_048, low: 512, reserve: 128 } as const;
/** On a file system with fewer inodes, the marks shrink in proportion. */
const smallTotal = 16_384;

/** Many small files use up the inodes of a file system before its bytes. */
export function lacksInodes({ inodes }: DiskSpace, mark: keyof typeof marks, factor = 1): boolean {
  return inodes !== undefined && inodes.free < factor * marks[mark] * Math.min(1, inodes.total / smallTotal);
}
