import type { StoredRows } from '../base/changes.ts';
import { CodedError } from '../base/errors.ts';
import { StateDamage } from './damage.ts';
import type { Database } from './database.ts';
import { decodeDigest, decodeLink, type Head, type Link, noRows, readHead } from './head.ts';
import { DROP_RANGE, HEAD_KEY, LINK_RANGE, STREAM_HEAD_RANGE, STREAMS_KEY, withoutPrefix } from './keys.ts';
import { RowIndex, sameDigest } from './row-index.ts';
import { readRowPages } from './row-pages.ts';
import type { AppliedMark } from './state-store.ts';
import { decodeStreamHead, StreamIndex } from './stream-index.ts';
import { unwrapValue } from './value.ts';
import { type Cursor, inLargePages, onlyKey, readKeys, type View, withView } from './view.ts';

export interface VerifiedState {
  /** Null if the database is empty. */
  readonly head: Head | null;
  readonly rows: RowIndex;
  readonly streams: StreamIndex;
  /** Dropped streams that may still have chunks. */
  readonly dropped: readonly string[];
}

/** Must read all rows, or reject. A rejection that is not a `CodedError` is reported as damage of the state. */
export type RowReader = (rows: StoredRows, mark: AppliedMark | null) => Promise<void>;

const ranges = {
  head: onlyKey(HEAD_KEY),
  links: LINK_RANGE,
  streamHeads: inLargePages(STREAM_HEAD_RANGE),
  streamDigest: onlyKey(STREAMS_KEY),
};

/**
 * Checks that no batch, row or stream head is missing. Does not read chunks. Throws `StateDamage`, with kind `hole` if
 * something is missing.
 */
export async function verifyState(
  database: Database,
  readRows: RowReader = passRows,
): Promise<VerifiedState> {
  const { head, streams } = await withView(database, ranges, async (view) => {
    const head = await readHead(view.head);
    await verifyLinks(view.links, head);
    return { head, streams: await verifyStreamHeads(view, head) };
  });
  const rows = new RowIndex();
  await readRows(readRowPages(database, rows), head?.mark ?? null);
  if (!sameDigest(rows.digest, head?.rows ?? noRows))
    throw new CodedError('INTERNAL', 'Not all rows were read.');
  const marked = (await readKeys(database, DROP_RANGE)).map(withoutPrefix);
  return { head, rows, streams, dropped: marked.filter((stream) => !streams.has(stream)) };
}

async function passRows(rows: StoredRows): Promise<void> {
  for await (const _page of rows);
}

async function verifyStreamHeads(view: View<keyof typeof ranges>, head: Head | null): Promise<StreamIndex> {
  const streams = new StreamIndex();
  for await (const entries of view.streamHeads.pages()) {
    for (const [key, value] of entries) {
      // Throws for a head that cannot be read.
      decodeStreamHead(unwrapValue(key, value));
      streams.put(withoutPrefix(key), value);
    }
  }
  const written = await view.streamDigest.first();
  if (head === null && written === undefined && streams.digest.count === 0) return streams;
  if (head === null || written === undefined) throw hole('there are streams without a head');
  const digest = decodeDigest(unwrapValue(...written));
  if (sameDigest(streams.digest, digest)) return streams;
  throw hole(`found ${streams.digest.count} streams instead of ${digest.count}`);
}

async function verifyLinks(links: Cursor, head: Head | null): Promise<void> {
  let before: Link | null = null;
  for await (const [key, value] of links.entries()) {
    const link = decodeLink(unwrapValue(key, value));
    if (head === null) throw hole('there are batches without a head');
    // Links are removed from the oldest on.
    const expected = before === null ? head.batch.oldestLink : before.number + 1;
    if (link.number !== expected) throw hole(`batch ${expected} is missing`);
    if (before !== null && (link.chainBefore !== before.chain || link.firstIndex !== before.lastIndex + 1)) {
      throw hole(`batch ${link.number} does not continue batch ${before.number}`);
    }
    before = link;
  }
  if (head === null) return;
  if (
    before?.number !== head.batch.number ||
    before.chain !== head.batch.chain ||
    before.lastIndex !== head.mark.index
  ) {
    throw hole(
      `the newest batch is ${before?.number ?? 'missing'}, but the head describes batch ${head.batch.number}`,
    );
  }
}

function hole(text: string): StateDamage {
  return new StateDamage('hole', `The applied state is incomplete: ${text}.`);
}
