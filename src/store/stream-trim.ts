/** Removes records from the start of a stream. */
import { assert } from '../base/assert.ts';
import { decodeChunk } from './chunk.ts';
import type { Database } from './database.ts';
import { chunkKey, streamRange } from './keys.ts';
import type { PendingBatch } from './pending.ts';
import { RecordList } from './record-list.ts';
import { extendByChunk } from './stream-checker.ts';
import {
  chainRecord,
  emptyStream,
  headBeforeFirst,
  type StreamFront,
  type StreamHead,
  type StreamIndex,
} from './stream-index.ts';
import { unwrapValue } from './value.ts';
import { scan } from './view.ts';

/** How a batch trims one stream. */
export interface Trim {
  readonly front: StreamFront;
  /** Keys of the chunks that contain removed records. */
  readonly deletes: readonly string[];
  /** Remaining records of the last deleted chunk, to be written again from `front.first` on. */
  readonly rest: readonly Uint8Array[];
  /** Number of records in the same batch that are removed immediately. */
  readonly skipped: number;
  /** First sequence of a new stream that does not start at 1; otherwise null. */
  readonly startsAt: number | null;
}

/**
 * Prepares the trims of a batch, by stream. Reads the removed records, so that damage is detected. Throws
 * `StateDamage`.
 */
export async function prepareTrims(
  database: Database,
  streams: StreamIndex,
  pending: PendingBatch,
): Promise<ReadonlyMap<string, Trim>> {
  const trims = new Map<string, Trim>();
  for (const [stream, below] of pending.trims) {
    const { firstSequence = below, records = new RecordList() } = pending.streams.get(stream) ?? {};
    const known = pending.drops.has(stream) ? emptyStream : streams.headOf(stream);
    const startsAt = known.last === 0 && firstSequence > 1 ? firstSequence : null;
    const head = startsAt === null ? known : headBeforeFirst({ first: startsAt, base: 0 });
    assert(below <= head.last + records.length + 1, 'a stream is trimmed within its records');
    if (below <= head.first && startsAt === null) continue;
    trims.set(stream, { ...(await prepareTrim(database, stream, head, below, records)), startsAt });
  }
  return trims;
}

async function prepareTrim(
  database: Database,
  stream: string,
  head: StreamHead,
  below: number,
  appended: RecordList,
): Promise<Omit<Trim, 'startsAt'>> {
  const deletes: string[] = [];
  let rest: readonly Uint8Array[] = [];
  let reached = headBeforeFirst(head);
  const { lt } = streamRange(stream);
  const range = { gte: chunkKey(stream, head.first), lt: below > head.last ? lt : chunkKey(stream, below) };
  // A stream without stored records may still have chunks from before a drop.
  for await (const [key, value] of head.first > head.last ? [] : scan(database, range, 16)) {
    const content = unwrapValue(key, value);
    const records = decodeChunk(content, reached.last + 1);
    const end = reached.last + records.length;
    deletes.push(key);
    if (end < below) {
      reached = extendByChunk(stream, reached, key, content);
      continue;
    }
    rest = records.filter(({ sequence }) => sequence >= below).map(({ record }) => record);
    // Verify the whole chunk, but add only the removed records to the checksum.
    extendByChunk(stream, reached, key, content);
    for (const { sequence, record } of records) if (sequence < below) reached = chainRecord(reached, record);
  }
  const skipped = Math.max(0, below - 1 - head.last);
  for (const record of appended.slice(0, skipped)) reached = chainRecord(reached, record);
  assert(reached.last === below - 1, 'what is trimmed was all read');
  return { front: { first: below, base: reached.chain }, deletes, rest, skipped };
}
