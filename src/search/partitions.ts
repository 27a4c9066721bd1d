/**
 * The words are indexed in several FTS5 tables, each for a range of ids. For a prefix, FTS5 merges all entries of a table before it returns
 * the first, so with one table a search would read the whole history.
 */
import type { SqliteFile } from '../base/sqlite-file.ts';

/** Half-open. */
export type IdRange = readonly [first: number, end: number];

export interface Partition {
  readonly table: string;
  readonly ids: IdRange;
}

const leastIds = 2 ** 19;
/** Later partitions are wider, so that a long log with few messages has few tables: 126 for a billion entries. */
const partitionsPerDoubling = 16;

export function partitionOf(id: number): Partition {
  let width = leastIds;
  while (id >= 2 * partitionsPerDoubling * width) width *= 2;
  const first = id - (id % width);
  return { table: `words_${first}`, ids: [first, first + width] };
}

/** `words.ts` creates the tokens. SQLite splits them at spaces and removes case and accents. */
export function createTable(database: SqliteFile, table: string): void {
  database.exec(`create virtual table if not exists ${table} using fts5(text, scope, content='',
    contentless_delete=1, tokenize="unicode61 remove_diacritics 2 categories 'L* M* N* P* S* C*'")`);
}

/** The partitions that have messages in the range, each with its part of the range. */
export function* partitionsIn(
  database: SqliteFile,
  range: IdRange,
  order: 'asc' | 'desc',
): Iterable<Partition> {
  for (let [first, end] = range; ;) {
    const row = database.get(`select id from message where id >= ? and id < ? order by id ${order} limit 1`, [
      first,
      end,
    ]);
    if (row === undefined) return;
    const id = Number(row.id);
    // A damaged page could make this loop endless.
    if (!(id >= first && id < end)) throw new Error('the table of messages is malformed');
    const { table, ids } = partitionOf(id);
    yield { table, ids: [Math.max(first, ids[0]), Math.min(end, ids[1])] };
    if (order === 'asc') first = ids[1];
    else end = ids[0];
  }
}

/** Groups items by the table for their id. */
export function byTable<T>(
  items: readonly T[],
  idOf: (item: T) => number,
): ReadonlyMap<string, readonly T[]> {
  return Map.groupBy(items, (item) => partitionOf(idOf(item)).table);
}
