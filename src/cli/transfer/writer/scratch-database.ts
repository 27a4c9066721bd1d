import sqlite, { type Database, type Statement } from 'node-sqlite3-wasm';
import { scratchError } from '../input/scratch-error.ts';

type Values = (string | number | null)[];
type Row = Readonly<Record<string, unknown>>;

/** An SQLite file that lasts for one import: one transaction, no journal, 8 MiB of cache. */
export class ScratchDatabase {
  readonly #path: string;
  readonly #database: Database;
  readonly #statements = new Map<string, Statement>();

  constructor(path: string) {
    this.#path = path;
    this.#database = new sqlite.Database(path);
    this.#database.exec(
      'pragma journal_mode = off; pragma synchronous = off; pragma cache_size = -8192; begin',
    );
  }

  define(schema: string): void {
    this.#database.exec(schema);
  }

  /** Returns the number of changed rows. Throws CodedError USAGE when the disk is full. */
  run(sql: string, values: Values): number {
    try {
      return this.#prepared(sql).run(values).changes;
    } catch (error) {
      // Finalizing it would throw the same error again.
      this.#statements.delete(sql);
      throw scratchError(this.#path, error);
    }
  }

  all(sql: string, values: Values): readonly Row[] {
    return this.#prepared(sql).all(values);
  }

  rows(sql: string, values: Values = []): Iterable<Row> {
    return this.#prepared(sql).iterate(values);
  }

  close(): void {
    for (const statement of this.#statements.values()) statement.finalize();
    this.#database.close();
  }

  #prepared(sql: string): Statement {
    const statement = this.#statements.get(sql) ?? this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }
}
