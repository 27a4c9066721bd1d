/** Reads all rows, verified, in pages. */
import type { StoredRows } from '../base/changes.ts';
import type { Database } from './database.ts';
import { noRows, readHead } from './head.ts';
import { HEAD_KEY, ROW_RANGE, withoutPrefix } from './keys.ts';
import { checkRows, type RowIndex, RunningDigest } from './row-index.ts';
import { checkValue, VALUE_HEADER_BYTES, valueChecksum } from './value.ts';
import { inLargePages, onlyKey, openView, type View } from './view.ts';

/** Adds each row to `index`. Throws `StateDamage`, also after the last page if a row is missing. */
export async function* readRowPages(database: Database, index?: RowIndex): StoredRows {
  const view = openView(database, { head: onlyKey(HEAD_KEY), rows: inLargePages(ROW_RANGE) });
  try {
    yield* verifiedPages(view, index);
  } finally {
    await view.close();
  }
}

async function* verifiedPages(view: View<'head' | 'rows'>, index?: RowIndex): StoredRows {
  const found = new RunningDigest();
  for await (const entries of view.rows.pages()) {
    yield entries.map(([stored, value]) => {
      const key = withoutPrefix(stored);
      checkValue(stored, value);
      const checksum = valueChecksum(value);
      found.add(checksum);
      index?.add(key, checksum);
      const contentBytes = value.length - VALUE_HEADER_BYTES;
      return [
        key,
        new Uint8Array(value.buffer, value.byteOffset + VALUE_HEADER_BYTES, contentBytes),
      ] as const;
    });
  }
  const head = await readHead(view.head);
  checkRows(found.value, head?.rows ?? noRows);
}
