import { SqliteFile, type SqlValues } from '../../../base/sqlite-file.ts';
import { scratchError } from '../input/scratch-error.ts';

/** An SQLite file that lasts for one import: one transaction, no journal, 8 MiB of cache. */
export class ScratchDatabase extends SqliteFile {
  readonly #path: string;

  constructor(path: string) {
    super(path);
    this.#path = path;
    this.exec('pragma journal_mode = off; pragma synchronous = off; pragma cache_size = -8192; begin');
  }

  /** Throws CodedError USAGE when the disk is full. */
  override run(sql: string, values?: SqlValues): number {
    try {
      return super.run(sql, values);
    } catch (error) {
      throw scratchError(this.#path, error);
    }
  }
}
