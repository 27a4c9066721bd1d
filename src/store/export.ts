import { assert } from '../base/assert.ts';
import type { CodedError } from '../base/errors.ts';
import { ChunkJoiner } from './chunk-joiner.ts';
import { type Database, type Snapshot, scanPages } from './database.ts';
import { encodeMark, type Head, readHead } from './head.ts';
import { ROW_RANGE, STREAM_RANGE, streamHeadKey } from './keys.ts';
import { checkRows, RunningDigest } from './row-index.ts';
import type { AppliedMark } from './state-store.ts';
import { StreamChecker } from './stream-checker.ts';
import { encodeStreamHead, headBeforeFirst } from './stream-index.ts';
import { FrameWriter, type Item } from './transfer.ts';
import { unwrapValue, valueChecksum } from './value.ts';

/** Requests wait while a page is verified. */
const PAGE_ENTRIES = 256;

/**
 * Exports a snapshot of the database as frames, while writes continue. `done` is called once when the export ends.
 * `failed` converts a read error.
 */
export async function exportFrom(
  database: Database,
  done: () => Promise<void>,
  failed: (error: unknown) => CodedError,
): Promise<{ readonly mark: AppliedMark; readonly chunks: AsyncIterable<Uint8Array> }> {
  const snapshot = database.snapshot();
  const close = async (): Promise<void> => {
    await snapshot.close();
    await done();
  };
  try {
    const head = await readHead(database, snapshot);
    assert(head !== null, 'a state that is exported has a head');
    return {
      mark: head.mark,
      chunks: closingAfter(frames(itemPages(database, snapshot, head)), close, failed),
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function* frames(pages: AsyncIterable<readonly Item[]>): AsyncGenerator<Uint8Array> {
  const writer = new FrameWriter();
  for await (const page of pages) {
    // `yield*` would cost promises for each item, although few complete a frame.
    for (const item of page) for (const frame of writer.add(item)) yield frame;
  }
  yield* writer.end();
}

/** Throws if a value is missing or damaged, so that no damage is copied. */
async function* itemPages(
  database: Database,
  snapshot: Snapshot,
  head: Head,
): AsyncGenerator<readonly Item[]> {
  yield [{ kind: 'mark', content: encodeMark(head.mark) }];
  const checker = await StreamChecker.begin(database, snapshot);
  // The heads of other streams can be computed from their records.
  for (const [stream, head] of checker.trimmed())
    yield [{ kind: 'value', key: streamHeadKey(stream), content: encodeStreamHead(headBeforeFirst(head)) }];
  const rows = new RunningDigest();
  for await (const page of scanPages(database, { ...ROW_RANGE, snapshot }, PAGE_ENTRIES)) {
    yield page.map(([key, value]) => {
      const content = unwrapValue(key, value);
      rows.add(valueChecksum(value));
      return { kind: 'value', key, content };
    });
  }
  checkRows(rows.value, head.rows);
  const joiner = new ChunkJoiner();
  for await (const page of scanPages(database, { ...STREAM_RANGE, snapshot }, PAGE_ENTRIES)) {
    const joined = page.map(([key, value]) => {
      const content = checker.take(key, value);
      return content && joiner.add(key, content);
    });
    yield joined.filter((item) => item !== null);
  }
  checker.end();
  const last = joiner.take();
  if (last !== null) yield [last];
}

/** Calls `close` when the iteration ends. A `finally` in the generator would not run if the generator never started. */
function closingAfter<Value>(
  values: AsyncGenerator<Value>,
  close: () => Promise<void>,
  failed: (error: unknown) => CodedError,
): AsyncIterable<Value> {
  let closed = false;
  const closeOnce = async (): Promise<void> => {
    if (closed) return;
    closed = true;
    await close();
  };
  const iterator: AsyncIterator<Value, void> = {
    async next() {
      try {
        const result = await values.next();
        if (result.done !== true) return result;
      } catch (error) {
        await closeOnce();
        throw failed(error);
      }
      await closeOnce();
      return { done: true, value: undefined };
    },
    async return() {
      await values.return(undefined);
      await closeOnce();
      return { done: true, value: undefined };
    },
  };
  return { [Symbol.asyncIterator]: () => iterator };
}
