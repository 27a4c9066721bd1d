import { decodeChunk } from './chunk.ts';
import { StateDamage } from './damage.ts';
import type { Database } from './database.ts';
import { chunkKey, firstSequenceOf, streamRange } from './keys.ts';
import type { StreamRecord } from './state-store.ts';
import { unwrapValue } from './value.ts';
import { type Entry, openView, scan } from './view.ts';

/** `level` also ends a page at 16 KiB. */
const PAGE_CHUNKS = 64;

/** An inclusive range of existing records; `limit` is at least 1. */
export interface SequenceRange {
  readonly from: number;
  readonly to: number;
  readonly limit: number;
}

/*
 * Sequences are consecutive, so both functions throw `StateDamage` (`gap`) if a record is missing. Both read the database as it is
 * when they are called.
 */

/** Returns the first records of the range, ascending. */
export async function readFirst(
  database: Database,
  stream: string,
  range: SequenceRange,
): Promise<StreamRecord[]> {
  const found: StreamRecord[] = [];
  for await (const [key, value] of chunksFrom(database, stream, range)) {
    for (const record of decodeChunk(unwrapValue(key, value), firstSequenceOf(key))) {
      if (record.sequence < range.from || record.sequence > range.to) continue;
      checkNext(stream, record.sequence, (found.at(-1)?.sequence ?? range.from - 1) + 1);
      found.push(record);
      if (found.length === range.limit || record.sequence === range.to) return found;
    }
  }
  checkLast(stream, found.at(-1)?.sequence ?? range.from - 1, range.to);
  return found;
}

/** Returns the last records of the range, ascending. */
export async function readLast(
  database: Database,
  stream: string,
  range: SequenceRange,
): Promise<StreamRecord[]> {
  const descending: StreamRecord[] = [];
  const { gte } = streamRange(stream);
  const newestFirst = {
    gte,
    lte: chunkKey(stream, range.to),
    reverse: true,
    limit: mostChunks(range),
  };
  for await (const [key, value] of scan(database, newestFirst, PAGE_CHUNKS)) {
    const firstSequence = firstSequenceOf(key);
    for (const record of decodeChunk(unwrapValue(key, value), firstSequence).reverse()) {
      if (record.sequence > range.to || record.sequence < range.from) continue;
      const above = descending.at(-1);
      if (above !== undefined) checkNext(stream, record.sequence, above.sequence - 1);
      descending.push(record);
      if (descending.length === range.limit) break;
    }
    if (descending.length === range.limit || firstSequence <= range.from) break;
  }
  checkLast(stream, descending[0]?.sequence ?? range.from - 1, range.to);
  const lowest = descending.at(-1);
  if (lowest !== undefined && descending.length < range.limit) checkNext(stream, lowest.sequence, range.from);
  return descending.reverse();
}

/** Every chunk has at least one record. Without this limit, the iterator reads ahead and scans the deleted keys beyond the range. */
function mostChunks({ from, to, limit }: SequenceRange): number {
  return Math.min(limit, to - from + 1);
}

/** Begins with the chunk that contains the first record of the range. */
async function* chunksFrom(database: Database, stream: string, range: SequenceRange): AsyncGenerator<Entry> {
  const from = chunkKey(stream, range.from);
  const view = openView(database, {
    containing: { gte: streamRange(stream).gte, lte: from, reverse: true, limit: 1 },
    later: { gt: from, lte: chunkKey(stream, range.to), limit: mostChunks(range) - 1 },
  });
  try {
    yield* view.containing.entries(1);
    yield* view.later.entries(PAGE_CHUNKS);
  } finally {
    await view.close();
  }
}

function checkNext(stream: string, found: number, expected: number): void {
  if (found === expected) return;
  throw new StateDamage('gap', `Stream ${stream} has record ${found} instead of ${expected}.`);
}

function checkLast(stream: string, last: number, expected: number): void {
  if (last === expected) return;
  throw new StateDamage('gap', `Stream ${stream} ends at record ${last} instead of ${expected}.`);
}
