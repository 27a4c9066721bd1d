import { appendFileSync } from 'node:fs';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';

export type SqlValues = readonly (string | number | null)[];
export type SqlRow = Readonly<Record<string, unknown>>;

/** A connection to a file of Node's SQLite. Each statement is prepared once and kept, so it must not be used while it is being iterated. */
export class SqliteFile {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(path: string) {
    // SQLite would let everybody read a new file. Its journal gets the file's mode.
    appendFileSync(path, '', { mode: 0o600 });
    // The defensive mode ignores `journal_mode = off`.
    this.#database = new DatabaseSync(path, { defensive: false });
    // A container may have no writable directory for temporary files.
    this.#database.exec('pragma temp_store = memory');
  }

  get inTransaction(): boolean {
    return this.#database.isTransaction;
  }

  exec(sql: string): void {
    this.#database.exec(sql);
  }

  /** Returns the number of changed rows. */
  run(sql: string, values: SqlValues = []): number {
    const statement = this.#prepared(sql);
    // The result has the last inserted rowid, and those of FTS5's own tables are too large for a number.
    statement.setReadBigInts(true);
    return Number(statement.run(...values.map(bound)).changes);
  }

  get(sql: string, values: SqlValues = []): SqlRow | undefined {
    return this.#prepared(sql).get(...values.map(bound));
  }

  all(sql: string, values: SqlValues = []): readonly SqlRow[] {
    return this.#prepared(sql).all(...values.map(bound));
  }

  rows(sql: string, values: SqlValues = []): Iterable<SqlRow> {
    return this.#prepared(sql).iterate(...values.map(bound));
  }

  close(): void {
    this.#database.close();
  }

  #prepared(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => this.#database.prepare(sql));
  }
}

/** Node.js binds every number as a real, and FTS5 uses only integers to limit a range of rowids. */
function bound(value: SqlValues[number]): SQLInputValue {
  return typeof value === 'number' && Number.isSafeInteger(value) ? BigInt(value) : value;
}
