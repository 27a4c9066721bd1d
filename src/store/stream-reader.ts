import { decodeChunk } from './chunk.ts';
import { StateDamage } from './damage.ts';
import { type Database, type Snapshot, scan } from './database.ts';
import { chunkKey, firstSequenceOf, streamRange } from './keys.ts';
import type { StreamRecord } from './state-store.ts';
import { unwrapValue } from './value.ts';

/** `level` also ends a page at 16 KiB. */
const PAGE_CHUNKS = 64;

/** A snapshot of the database. */
export interface SnapshotView {
  readonly database: Database;
  readonly snapshot: Snapshot;
}

/** An inclusive range of existing records; `limit` is at least 1. */
export interface SequenceRange {
  readonly from: number;
  readonly to: number;
  readonly limit: number;
}

/* Sequences are consecutive, so both functions throw `StateDamage` (`gap`) if a record is missing. */

/** Returns the first records of the range, ascending. */
export async function readFirst(
  view: SnapshotView,
  stream: string,
  range: SequenceRange,
): Promise<StreamRecord[]> {
  const found: StreamRecord[] = [];
  const { database, snapshot } = view;
  const gte = await chunkAtOrBefore(view, stream, range.from);
  const lte = chunkKey(stream, range.to);
  const oldestFirst = { gte, lte, limit: mostChunks(range), snapshot };
  for await (const [key, value] of scan(database, oldestFirst, PAGE_CHUNKS)) {
    for (const record of decodeChunk(unwrapValue(key, value), firstSequenceOf(key))) {
      if (record.sequence < range.from || record.sequence > range.to) continue;
      checkNext(stream, record.sequence, (found.at(-1)?.sequence ?? range.from - 1) + 1);
      found.push(record);
      if (found.length === range.limit) return found;
    }
  }
  checkLast(stream, found.at(-1)?.sequence ?? range.from - 1, range.to);
  return found;
}

/** Returns the last records of the range, ascending. */
export async function readLast(
  view: SnapshotView,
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
    snapshot: view.snapshot,
  };
  for await (const [key, value] of scan(view.database, newestFirst, PAGE_CHUNKS)) {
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

async function chunkAtOrBefore(
  { database, snapshot }: SnapshotView,
  stream: string,
  sequence: number,
): Promise<string> {
  const lte = chunkKey(stream, sequence);
  const [key] = await database
    .keys({ gte: streamRange(stream).gte, lte, reverse: true, limit: 1, snapshot })
    .all();
  return key ?? lte;
}

function checkNext(stream: string, found: number, expected: number): void {
  if (found === expected) return;
  throw new StateDamage('gap', `Stream ${stream} has record ${found} instead of ${expected}.`);
}

function checkLast(stream: string, last: number, expected: number): void {
  if (last === expected) return;
  throw new StateDamage('gap', `Stream ${stream} ends at record ${last} instead of ${expected}.`);
}
