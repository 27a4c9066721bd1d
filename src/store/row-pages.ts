/** Reads all rows, verified, in pages. A start reads hundreds of thousands, so a waiting row is no object, nor a step of a generator. */
import { type Database, type Scan, scanPages } from './database.ts';
import { ROW_RANGE, withoutPrefix } from './keys.ts';
import { checkValue, VALUE_HEADER_BYTES, valueChecksum } from './value.ts';

export type StoredRow = readonly [key: string, value: Uint8Array];

/** Keys and stored values, each joined. Row `i` is from offset `i` to offset `i + 1`. */
export interface RowPage {
  readonly keys: string;
  readonly keyOffsets: Uint32Array;
  readonly bytes: Uint8Array;
  readonly offsets: Uint32Array;
}

/** Calls `found` for each row. Throws `StateDamage`. */
export async function* readRowPages(
  database: Database,
  options: Pick<Scan, 'snapshot'>,
  found: (key: string, checksum: number) => void,
): AsyncGenerator<RowPage, void, undefined> {
  for await (const entries of scanPages(database, { ...ROW_RANGE, ...options })) {
    const bytes = new Uint8Array(entries.reduce((sum, entry) => sum + entry[1].length, 0));
    const offsets = new Uint32Array(entries.length + 1);
    const keyOffsets = new Uint32Array(entries.length + 1);
    let [end, keysEnd] = [0, 0];
    const keys = entries.map((entry, at) => {
      const key = withoutPrefix(entry[0]);
      const value = entry[1];
      checkValue(entry[0], value);
      found(key, valueChecksum(value));
      bytes.set(value, end);
      end += value.length;
      offsets[at + 1] = end;
      keysEnd += key.length;
      keyOffsets[at + 1] = keysEnd;
      return key;
    });
    yield { keys: keys.join(''), keyOffsets, bytes, offsets };
  }
}

export function rowsOf(pages: AsyncGenerator<RowPage, void, undefined>): AsyncIterableIterator<StoredRow> {
  let page: RowPage | null = null;
  let at = 0;
  const rows: AsyncIterableIterator<StoredRow> = {
    [Symbol.asyncIterator]: () => rows,
    next() {
      if (page !== null && at + 1 < page.offsets.length)
        return Promise.resolve({ done: false, value: rowAt(page, at++) });
      return pages.next().then((next) => {
        if (next.done === true) return next;
        page = next.value;
        at = 0;
        return rows.next();
      });
    },
    return: () => pages.return().then(() => ({ done: true, value: undefined })),
  };
  return rows;
}

function rowAt({ keys, keyOffsets, bytes, offsets }: RowPage, at: number): StoredRow {
  return [
    keys.slice(keyOffsets[at], keyOffsets[at + 1]),
    bytes.subarray((offsets[at] ?? 0) + VALUE_HEADER_BYTES, offsets[at + 1]),
  ];
}
