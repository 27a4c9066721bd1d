import type { Generation } from './generation.ts';
import type { PendingBatch, PendingStream } from './pending.ts';
import type { StreamRecord } from './state-store.ts';
import { readFirst, readLast } from './stream-reader.ts';

export interface ReadRange {
  readonly from: number;
  readonly to: number;
  readonly limit: number;
  readonly fromEnd?: boolean;
}

/**
 * Reads records of a stream from the staged changes and from `level`. `queue` and the view of the database are taken in
 * the same turn, so no concurrent write is missed or seen twice.
 */
export async function readThrough(
  { database, streams }: Pick<Generation, 'database' | 'streams'>,
  queue: readonly PendingBatch[],
  stream: string,
  range: ReadRange,
): Promise<readonly StreamRecord[]> {
  if (range.limit < 1) return [];
  const { staged, dropped, below: trimmed } = stagedRecords(queue, stream);
  const from = Math.max(dropped ? 1 : streams.headOf(stream).first, trimmed, range.from);
  const wanted = recordsIn(staged, { ...range, from });
  const newest = range.fromEnd === true ? wanted : [];
  // During a write, the stream head is ahead of `level`; the records are then still in the queue.
  const last = (staged[0]?.firstSequence ?? streams.headOf(stream).last + 1) - 1;
  const below = { from, to: Math.min(range.to, last), limit: range.limit - newest.length };
  if (dropped || below.from > below.to || below.limit === 0) return wanted;
  if (range.fromEnd === true) return [...(await readLast(database, stream, below)), ...newest];
  const oldest = await readFirst(database, stream, below);
  return [...oldest, ...wanted.slice(0, range.limit - oldest.length)];
}

/** Copies at most `limit` records. `staged`: consecutive parts of one stream. */
function recordsIn(staged: readonly PendingStream[], range: ReadRange): readonly StreamRecord[] {
  const [oldest, newest] = [staged[0], staged.at(-1)];
  if (oldest === undefined || newest === undefined) return [];
  let from = Math.max(range.from, oldest.firstSequence);
  let end = Math.min(range.to + 1, newest.firstSequence + newest.records.length);
  if (range.fromEnd === true) from = Math.max(from, end - range.limit);
  else end = Math.min(end, from + range.limit);
  return staged.flatMap(({ firstSequence, records }) => {
    const first = Math.max(from, firstSequence);
    const copies = first < end ? records.slice(first - firstSequence, end - firstSequence) : [];
    return copies.map((record, at) => ({ sequence: first + at, record }));
  });
}

/**
 * Returns the staged records. `dropped`: ignore the records in `level`. `below`: first sequence that is not trimmed.
 */
function stagedRecords(
  queue: readonly PendingBatch[],
  stream: string,
): { readonly staged: readonly PendingStream[]; readonly dropped: boolean; readonly below: number } {
  let below = 1;
  let staged: PendingStream[] = [];
  let dropped = false;
  for (const pending of queue) {
    if (pending.drops.has(stream)) {
      staged = [];
      dropped = true;
      below = 1;
    }
    below = Math.max(below, pending.trims.get(stream) ?? 1);
    const own = pending.streams.get(stream);
    if (own !== undefined) staged.push(own);
  }
  return { staged, dropped, below };
}
