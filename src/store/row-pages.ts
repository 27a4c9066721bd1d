/** Reads all rows, verified, in pages. A start reads hundreds of thousands, so a waiting row is no object. */
import { type Database, type Scan, scanPages } from './database.ts';
import { ROW_RANGE, withoutPrefix } from './keys.ts';
import { checkValue, VALUE_HEADER_BYTES, valueChecksum } from './value.ts';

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

export function* rowsOf({
  keys,
  keyOffsets,
  bytes,
  offsets,
}: RowPage): Generator<readonly [key: string, value: Uint8Array]> {
  for (let at = 0; at + 1 < offsets.length; at++) {
    yield [
      keys.slice(keyOffsets[at], keyOffsets[at + 1]),
      bytes.subarray((offsets[at] ?? 0) + VALUE_HEADER_BYTES, offsets[at + 1]),
    ];
  }
}
