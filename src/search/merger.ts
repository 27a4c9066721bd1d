/**
 * Merges the segments of older partitions, a few pages in each transaction. FTS5 leaves about a dozen in a table, and a search with few hits
 * looks for each word in each segment of each partition (sqlite.org/fts5.html: the 'merge' command, and the table %_idx).
 */
import type { SqliteFile } from '../base/sqlite-file.ts';
import { partitionOf, partitionsIn } from './partitions.ts';
import type { SearchDocument } from './ports.ts';

const leastPages = 32;
/** About ten times the pages that the messages add, so that merging keeps up. */
const pagesPerMessage = 1 / 8;

export class Merger {
  /** The next step looks at the first partition from this id on. */
  #from = 0;

  /** Works on one partition that is older than all of the documents, which were just written. */
  step(database: SqliteFile, documents: readonly SearchDocument[]): void {
    if (documents.length === 0) return;
    const [end] = partitionOf(documents.reduce((lowest, { id }) => Math.min(lowest, id), Infinity)).ids;
    const [partition] = partitionsIn(database, [this.#from, end], 'asc');
    if (partition === undefined || !isFragmented(database, partition.table)) {
      this.#from = partition?.ids[1] ?? 0;
      return;
    }
    const pages = Math.max(leastPages, Math.ceil(documents.length * pagesPerMessage));
    database.run(`insert into ${partition.table}(${partition.table}, rank) values ('merge', ?)`, [-pages]);
  }
}

/** Has more than two segments. So a single edit does not rewrite the partition. */
function isFragmented(database: SqliteFile, table: string): boolean {
  const segments = `${table}_idx`;
  const between = database.get(
    `select 1 from ${segments}
      where segid > (select min(segid) from ${segments}) and segid < (select max(segid) from ${segments}) limit 1`,
  );
  return between !== undefined;
}
