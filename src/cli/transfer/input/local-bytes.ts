import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { KIB } from '../../../base/limits.ts';
import type { Bytes } from './file-list.ts';

const pieceBytes = 64 * KIB;

/**
 * A file of this machine from `start` up to, but without, `end`. The calls are synchronous: most files of an export are small, and handing
 * each call to a thread takes longer than the call. Signal handlers run between the pieces.
 */
export async function* localBytes(path: string, start = 0, end = Number.POSITIVE_INFINITY): Bytes {
  const descriptor = openSync(path, 'r');
  try {
    const last = Math.min(end, fstatSync(descriptor).size);
    for (let at = start; at < last;) {
      await nextTurn();
      const piece = Buffer.allocUnsafe(Math.min(pieceBytes, last - at));
      const count = readSync(descriptor, piece, 0, piece.length, at);
      if (count === 0) return;
      at += count;
      yield piece.subarray(0, count);
    }
  } finally {
    closeSync(descriptor);
  }
}
