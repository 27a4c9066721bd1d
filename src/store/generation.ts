import type { Database } from './database.ts';
import type { Head } from './head.ts';
import { noRows, readHead } from './head.ts';
import type { RowIndex } from './row-index.ts';
import { checkRows, RunningDigest } from './row-index.ts';
import { type RowPage, readRowPages } from './row-pages.ts';
import type { TableSums } from './state-seal.ts';
import type { StreamIndex } from './stream-index.ts';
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
  /** Head of the newest written batch. */
  head: Head | null;
  /** The rows as they were verified at the start, until they are read or changed. */
  #verifiedPages: RowPage[] | null;
  #readers = 0;
  #retire: (() => void) | null = null;

  constructor(number: number, database: Database, state: VerifiedState, tables: TableSums = new Map()) {
    this.number = number;
    this.tables = tables;
    this.database = database;
    this.head = state.head;
    this.rows = state.rows;
    this.#verifiedPages = state.pages ?? null;
    this.streams = state.streams;
  }

  /** A batch with this head is durable. */
  written(head: Head): void {
    this.head = head;
    this.#verifiedPages = null;
  }

  /** All rows as of the newest batch. Throws `StateDamage`. */
  async *rowPages(): AsyncGenerator<RowPage, void, undefined> {
    const verified = this.#verifiedPages;
    this.#verifiedPages = null;
    if (verified !== null) {
      // Frees each page when it is read.
      for (let page = verified.shift(); page !== undefined; page = verified.shift()) yield page;
      return;
    }
    const release = this.hold();
    const snapshot = this.database.snapshot();
    const found = new RunningDigest();
    try {
      yield* readRowPages(this.database, { snapshot }, (_key, checksum) => found.add(checksum));
      const head = await readHead(this.database, snapshot);
      checkRows(found.value, head?.rows ?? noRows);
    } finally {
      await snapshot.close();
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

  /** Resolves when no reader is left. */
  retired(): Promise<void> {
    return new Promise((resolve) => {
      this.#retire = resolve;
      if (this.#readers === 0) resolve();
    });
  }
}
