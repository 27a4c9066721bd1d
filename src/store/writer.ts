import { PackedMap } from '../base/packed-map.ts';
import { type Database, type Operation, writeBatch } from './database.ts';

const PAGE_KEYS = 1_000;
const NO_VALUE = new Uint8Array(0);

/**
 * Writes batches in order. Keys that are deleted during a copy are deleted once more after it, because LevelDB can lose
 * such a deletion: see the README. After a failed write, every call rejects.
 */
export class Writer {
  readonly #database: Database;
  readonly #copies = new Set<symbol>();
  /** Keys that were deleted during a copy, and not written since. */
  #deleted = new PackedMap();
  #last: Promise<void> = Promise.resolve();

  constructor(database: Database) {
    this.#database = database;
  }

  write(operations: readonly Operation[]): Promise<void> {
    return this.#inOrder(() => this.#write(operations));
  }

  /** Call it before a copy takes its snapshot. Call the returned function after the snapshot is closed. */
  beginCopy(): () => Promise<void> {
    const copy = Symbol();
    this.#copies.add(copy);
    return () => this.#endCopies([copy]);
  }

  /** Call it before the database is closed, which ends all copies. */
  close(): Promise<void> {
    return this.#endCopies([...this.#copies]);
  }

  #inOrder(job: () => Promise<void>): Promise<void> {
    this.#last = this.#last.then(job);
    return this.#last;
  }

  async #write(operations: readonly Operation[]): Promise<void> {
    await writeBatch(this.#database, operations);
    // Checked after the write, since a copy may have begun meanwhile.
    if (this.#copies.size === 0) return;
    for (const { type, key } of operations) {
      if (type === 'del') this.#deleted.set(key, NO_VALUE);
      else this.#deleted.delete(key);
    }
  }

  /** Repeats the deletions. If another copy is still open, they are repeated after that one too. */
  #endCopies(copies: readonly symbol[]): Promise<void> {
    return this.#inOrder(async () => {
      for (const copy of copies) this.#copies.delete(copy);
      const deleted = this.#deleted;
      this.#deleted = new PackedMap();
      const page: Operation[] = [];
      for (const [key] of deleted.entries()) {
        page.push({ type: 'del', key });
        if (page.length === PAGE_KEYS) await this.#write(page.splice(0));
      }
      if (page.length > 0) await this.#write(page);
    });
  }
}
