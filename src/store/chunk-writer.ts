/** Turns the new records of a batch into values. */
import { KIB } from '../base/limits.ts';
import type { Operation } from './database.ts';
import type { PendingBatch } from './pending.ts';
import type { Trim } from './stream-trim.ts';
import { compressValue, wrapValue } from './value.ts';

/** The size of a block of `level`. Smaller chunks share one, and compress better together. */
const COMPRESSED_MIN_BYTES = 4 * KIB;
/** Compressing this much takes about a millisecond. */
const SLICE_BYTES = 256 * KIB;

export interface Compression {
  isAllowed(): boolean;
  /** Awaited after each slice. */
  pause(): Promise<void>;
}

/** Large chunks are compressed here, once: `level` would decompress and compress them again in each compaction. */
export async function encodeChunks(
  pending: PendingBatch,
  trims: ReadonlyMap<string, Trim>,
  compression: Compression,
): Promise<Operation[]> {
  const operations: Operation[] = [];
  let isAllowed: boolean | undefined;
  let sliceBytes = 0;
  for (const [stream, { firstSequence, records }] of pending.sortedStreams()) {
    for (const { key, content } of records.contents(stream, firstSequence, trims.get(stream)?.skipped)) {
      const isLarge = content.length >= COMPRESSED_MIN_BYTES;
      if (isLarge) isAllowed ??= compression.isAllowed();
      if (!isLarge || !isAllowed) {
        operations.push({ type: 'put', key, value: wrapValue(key, content) });
        continue;
      }
      operations.push({ type: 'put', key, value: compressValue(key, content) });
      sliceBytes += content.length;
      if (sliceBytes < SLICE_BYTES) continue;
      sliceBytes = 0;
      await compression.pause();
    }
  }
  return operations;
}
