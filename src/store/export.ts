import { assert } from '../base/assert.ts';
import type { CodedError } from '../base/errors.ts';
import { KIB } from '../base/limits.ts';
import { ChunkJoiner } from './chunk-joiner.ts';
import type { Database } from './database.ts';
import { encodeMark, type Head, readHead } from './head.ts';
import { DROP_RANGE, HEAD_KEY, ROW_RANGE, STREAM_HEAD_RANGE, STREAM_RANGE } from './keys.ts';
import { checkRows, RunningDigest } from './row-index.ts';
import type { AppliedMark } from './state-store.ts';
import { StreamChecker } from './stream-checker.ts';
import { encodeStreamHead, headBeforeFirst } from './stream-index.ts';
import { FrameWriter, type Item } from './transfer.ts';
import { unwrapValue, valueChecksum } from './value.ts';
import { inLargePages, onlyKey, openView, type View } from './view.ts';

/** Requests wait while a page is verified. */
const PAGE_ENTRIES = 256;
/** A page of compressed chunks can be far larger once it is decompressed, so it is split at this size. */
const PAGE_BYTES = 256 * KIB;

const ranges = {
  head: onlyKey(HEAD_KEY),
  drops: DROP_RANGE,
  streamHeads: inLargePages(STREAM_HEAD_RANGE),
  rows: inLargePages(ROW_RANGE),
  chunks: inLargePages(STREAM_RANGE),
};

/**
 * Exports a view of the database as frames, while writes continue. `done` is called once when the export ends.
 * `failed` converts a read error.
 */
export async function exportFrom(
  database: Database,
  done: () => void,
  failed: (error: unknown) => CodedError,
): Promise<{ readonly mark: AppliedMark; readonly chunks: AsyncIterable<Uint8Array> }> {
  const view = openView(database, ranges);
  const close = async (): Promise<void> => {
    await view.close();
    done();
  };
  try {
    const head = await readHead(view.head);
    assert(head !== null, 'a state that is exported has a head');
    return {
      mark: head.mark,
      chunks: closingAfter(frames(itemPages(view, head)), close, failed),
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
async function* itemPages(view: View<keyof typeof ranges>, head: Head): AsyncGenerator<readonly Item[]> {
  yield [{ kind: 'mark', content: encodeMark(head.mark) }];
  const checker = await StreamChecker.begin(view.drops);
  for await (const page of view.streamHeads.pages(PAGE_ENTRIES)) {
    yield page.flatMap(([key, value]) => {
      const stream = checker.expect(key, value);
      // The head of a stream that is not trimmed can be computed from its records.
      return stream.first === 1
        ? []
        : { kind: 'value', key, content: encodeStreamHead(headBeforeFirst(stream)) };
    });
  }
  const rows = new RunningDigest();
  for await (const page of view.rows.pages(PAGE_ENTRIES)) {
    yield page.map(([key, value]) => {
      const content = unwrapValue(key, value);
      rows.add(valueChecksum(value));
      return { kind: 'value', key, content };
    });
  }
  checkRows(rows.value, head.rows);
  const joiner = new ChunkJoiner();
  for await (const page of view.chunks.pages(PAGE_ENTRIES)) {
    let items: Item[] = [];
    let bytes = 0;
    for (const [key, value] of page) {
      const content = checker.take(key, value);
      const item = content && joiner.add(key, content);
      if (item === null) continue;
      items.push(item);
      bytes += item.content.length;
      if (bytes < PAGE_BYTES) continue;
      yield items;
      [items, bytes] = [[], 0];
    }
    yield items;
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
