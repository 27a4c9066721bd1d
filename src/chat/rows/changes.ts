/**
 * Collects the rows that changed since the store last asked. Rows are encoded only then, so that one changed by many entries is encoded
 * once.
 */
import type { Changes, StreamAppend, StreamTrim } from '../../base/changes.ts';

export interface Row {
  readonly key: string;
  /** Already collected. Written by `ChangeSet` only. */
  noted: boolean;
  encode(): Uint8Array;
}

export class ChangeSet {
  /** Key → the row to write, or null to delete it. */
  #rows = new Map<string, Row | null>();
  #droppedRows: string[] = [];
  #appends: StreamAppend[] = [];
  #dropped: string[] = [];
  #trims: StreamTrim[] = [];
  readonly #onDrop: (stream: string) => void;

  /** `onDrop` is called for each dropped stream. */
  constructor(onDrop: (stream: string) => void = () => undefined) {
    this.#onDrop = onDrop;
  }

  put(row: Row): void {
    if (row.noted) return;
    row.noted = true;
    this.#rows.set(row.key, row);
  }

  delete(row: Row): void {
    // Stays set: a later change of the deleted object must not bring its row back.
    row.noted = true;
    this.#rows.set(row.key, null);
  }

  /** Deletes all rows whose keys begin with the prefix. */
  dropRows(prefix: string): void {
    for (const key of this.#rows.keys()) if (key.startsWith(prefix)) this.#rows.delete(key);
    this.#droppedRows.push(prefix);
  }

  append(stream: string, sequence: number, record: Uint8Array): void {
    this.#appends.push({ stream, sequence, record });
  }

  dropStream(stream: string): void {
    this.#dropped.push(stream);
    this.#onDrop(stream);
  }

  /** Deletes all records of the stream below that sequence. */
  trimStream(stream: string, below: number): void {
    this.#trims.push({ stream, below });
  }

  take(): Changes {
    const puts = new Map<string, Uint8Array>();
    const deletes = new Set<string>();
    for (const [key, row] of this.#rows) {
      if (row === null) {
        deletes.add(key);
      } else {
        row.noted = false;
        puts.set(key, row.encode());
      }
    }
    const appends = this.#kept(this.#appends);
    const changes = {
      puts,
      deletes,
      dropRows: this.#droppedRows,
      appends,
      dropStreams: this.#dropped,
      trims: this.#kept(this.#trims),
    };
    this.clear();
    return changes;
  }

  clear(): void {
    this.#rows = new Map();
    this.#droppedRows = [];
    this.#appends = [];
    this.#dropped = [];
    this.#trims = [];
  }

  /** Omits changes to streams that were dropped in the same batch. */
  #kept<Change extends { readonly stream: string }>(changes: readonly Change[]): readonly Change[] {
    if (this.#dropped.length === 0) return changes;
    const dropped = new Set(this.#dropped);
    return changes.filter(({ stream }) => !dropped.has(stream));
  }
}
