import { assert } from '../base/assert.ts';
import { crc32c } from '../base/crc.ts';
import type { Database, OpenBatch, Operation } from './database.ts';
import { encodeDigest, encodeHead, encodeLink, encodeMark, type Head } from './head.ts';
import {
  dropKey,
  HEAD_KEY,
  linkKey,
  rowKey,
  rowRange,
  STREAMS_KEY,
  streamHeadKey,
  withoutPrefix,
} from './keys.ts';
import type { PendingBatch } from './pending.ts';
import { RecordList } from './record-list.ts';
import type { RowIndex } from './row-index.ts';
import type { StreamIndex } from './stream-index.ts';
import type { Trim } from './stream-trim.ts';
import { keyChecksum, valueChecksum, wrapValue } from './value.ts';
import { scan } from './view.ts';

/** Number of links kept: far more than the batches that `level` could lose. */
const LINKS_KEPT = 1_024;

export interface Batch {
  readonly operations: readonly Operation[];
  readonly head: Head;
  /** Streams that get a drop marker. */
  readonly dropped: readonly string[];
}

/** The in-memory indexes of the current state. */
export interface Indexes {
  readonly rows: RowIndex;
  readonly streams: StreamIndex;
}

/** Digest for comparing nodes: count and checksums of all rows and of all stream heads, which cover every record. */
export function digestText({ rows, streams }: Indexes): string {
  return Buffer.concat([encodeDigest(rows.digest), encodeDigest(streams.digest)]).toString('hex');
}

/** Begins a batch with the deletions of the dropped rows, and updates the index. They may be many, so it takes a turn for each page. */
export async function beginBatch(
  database: Database,
  rows: RowIndex,
  pending: PendingBatch,
): Promise<OpenBatch> {
  const batch = database.batch();
  for (const prefix of pending.rowDrops) {
    for await (const [key] of scan(database, rowRange(prefix))) {
      batch.del(key);
      rows.delete(withoutPrefix(key));
    }
  }
  return batch;
}

/**
 * Creates the batch that writes `pending` after `before` and updates the indexes. The caller must write it before any
 * other. `obsolete`: keys that are deleted first. `chunks`: of the new records.
 */
export function makeBatch(
  pending: PendingBatch,
  before: Head | null,
  { rows, streams }: Indexes,
  trims: ReadonlyMap<string, Trim>,
  obsolete: readonly string[],
  chunks: readonly Operation[],
): Batch {
  const operations = obsolete.map((key): Operation => ({ type: 'del', key }));
  for (const key of pending.deletes) {
    operations.push({ type: 'del', key: rowKey(key) });
    rows.delete(key);
  }
  for (const [key, content] of pending.sortedPuts()) {
    const fullKey = rowKey(key);
    const value = wrapValue(fullKey, content);
    operations.push({ type: 'put', key: fullKey, value });
    rows.put(key, valueChecksum(value));
  }
  const dropped = [...pending.drops].filter(
    (stream) => streams.has(stream) && !pending.streams.has(stream) && !pending.trims.has(stream),
  );
  for (const key of dropped.map(dropKey))
    operations.push({ type: 'put', key, value: wrapValue(key, new Uint8Array(0)) });
  for (const stream of pending.drops) {
    operations.push({ type: 'del', key: streamHeadKey(stream) });
    streams.drop(stream);
  }
  for (const chunk of chunks) operations.push(chunk);
  for (const [stream, { firstSequence, records }] of pending.sortedStreams()) {
    const startsAt = trims.get(stream)?.startsAt;
    assert(firstSequence === (startsAt ?? streams.headOf(stream).last + 1), 'records continue their stream');
    if (!trims.has(stream)) operations.push({ type: 'put', ...streams.extend(stream, records) });
  }
  for (const [stream, trim] of trims) {
    const { front, deletes, rest } = trim;
    for (const key of deletes) operations.push({ type: 'del', key });
    operations.push(...RecordList.of(rest).chunks(stream, front.first));
    const records = pending.streams.get(stream)?.records ?? new RecordList();
    operations.push({ type: 'put', ...streams.extend(stream, records, trim) });
  }
  const digest = wrapValue(STREAMS_KEY, encodeDigest(streams.digest));
  operations.push({ type: 'put', key: STREAMS_KEY, value: digest });
  return { ...closeBatch(operations, pending, before, rows), dropped };
}

function closeBatch(
  operations: Operation[],
  { mark, drops }: PendingBatch,
  before: Head | null,
  rows: RowIndex,
): Omit<Batch, 'dropped'> {
  const number = (before?.batch.number ?? 0) + 1;
  const chainBefore = before?.batch.chain ?? 0;
  const chain = crc32c(encodeMark(mark), contentChecksum(operations, drops, chainBefore));
  let oldestLink = before?.batch.oldestLink ?? number;
  if (number - oldestLink >= LINKS_KEPT) operations.push({ type: 'del', key: linkKey(oldestLink++) });
  const firstIndex = (before?.mark.index ?? 0) + 1;
  const link = encodeLink({ number, firstIndex, lastIndex: mark.index, chainBefore, chain });
  operations.push({ type: 'put', key: linkKey(number), value: wrapValue(linkKey(number), link) });
  const head: Head = { mark, batch: { number, chain, oldestLink }, rows: rows.digest };
  operations.push({ type: 'put', key: HEAD_KEY, value: wrapValue(HEAD_KEY, encodeHead(head)) });
  return { operations, head };
}

/** Combines the checksums of the values, which cover their keys. */
function contentChecksum(operations: readonly Operation[], drops: ReadonlySet<string>, seed: number): number {
  const bytes = Buffer.allocUnsafe((operations.length + drops.size) * 4);
  let at = 0;
  for (const operation of operations) {
    const checksum = operation.type === 'put' ? valueChecksum(operation.value) : keyChecksum(operation.key);
    at = bytes.writeUInt32LE(checksum, at);
  }
  for (const stream of drops) at = bytes.writeUInt32LE(keyChecksum(stream), at);
  return crc32c(bytes, seed);
}
