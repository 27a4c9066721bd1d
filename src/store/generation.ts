import type { StoredRows } from '../base/changes.ts';
import type { Database } from './database.ts';
import type { Head } from './head.ts';
import type { RowIndex } from './row-index.ts';
import { readRowPages } from './row-pages.ts';
import type { TableSums } from './state-seal.ts';
import type { StreamIndex } from './stream-index.ts';
import { Sweeper } from './sweeper.ts';
import type { VerifiedState } from './verify.ts';

/**
 * One state directory. After an install it stays open until its last reader is done, so that the install does not
 * wait.
 */
export class Generation {
  readonly number: number;
  readonly database: Database;
  /** Checksums of the tables that existed when the directory was opened. */
  readonly tables: TableSums;
  readonly rows: RowIndex;
  readonly streams: StreamIndex;
  readonly sweeper: Sweeper;
  /** Head of the newest written batch. */
  head: Head | null;
  #readers = 0;
  #retire: (() => void) | null = null;

  constructor(number: number, database: Database, state: VerifiedState, tables: TableSums = new Map()) {
    this.number = number;
    this.tables = tables;
    this.database = database;
    this.head = state.head;
    this.rows = state.rows;
    this.streams = state.streams;
    this.sweeper = new Sweeper(database, state.dropped);
  }

  /** All rows as of the newest batch. Throws `StateDamage`. */
  async *rowPages(): StoredRows {
    const release = this.hold();
    try {
      yield* readRowPages(this.database);
    } finally {
      release();
    }
  }

  /** Keeps the database open until the returned function is called. Calling it again has no effect. */
  hold(): () => void {
    this.#readers++;
    let held = true;
    return () => {
      if (!held) return;
      held = false;
      this.#readers--;
      if (this.#readers === 0) this.#retire?.();
    };
  }

  async close(): Promise<void> {
    await this.sweeper.stop();
    await this.database.close();
  }

  /** Resolves when no reader is left. */
  retired(): Promise<void> {
    return new Promise((resolve) => {
      this.#retire = resolve;
      if (this.#readers === 0) resolve();
    });
  }
}
