import { assert } from '../../base/assert.ts';
import { PackedMap } from '../../base/packed-map.ts';
import type { ChangeSet, Row } from './changes.ts';
import type { RowType } from './table.ts';

/** Up to this many rows are deleted by key, since the store needs a read for each prefix. */
const mostSingleDeletions = 64;

/** Rows that are kept encoded, by id, and decoded when they are read. */
export class PackedRows<Data> {
  protected readonly type: RowType<string, Data>;
  protected packed: PackedMap;
  /** The row that was read last: a command reads its row several times. */
  protected last: { readonly id: string; readonly data: Data } | null = null;

  constructor(type: RowType<string, Data>, packed = new PackedMap()) {
    this.type = type;
    this.packed = packed;
  }

  get isEmpty(): boolean {
    return this.packed.isEmpty;
  }

  get size(): number {
    return this.packed.size;
  }

  has(id: string): boolean {
    return this.packed.get(id) !== undefined;
  }

  get(id: string): Data | undefined {
    if (this.last?.id === id) return this.last.data;
    const value = this.packed.get(id);
    if (value === undefined) return undefined;
    this.last = { id, data: this.#decode(id, value) };
    return this.last.data;
  }

  /** The rows whose ids begin with the prefix. They must not change meanwhile. */
  *values(prefix = ''): Generator<Data> {
    for (const [id, value] of this.packed.entries(prefix)) yield this.#decode(id, value);
  }

  /** The ids of the rows that equal `data` apart from their id. Reads all rows, without decoding them. */
  idsLike(data: Data): readonly string[] {
    return this.packed.keysWith(this.type.encode(data));
  }

  #decode(id: string, value: Uint8Array): Data {
    const data = this.type.decode(id, value);
    assert(data !== null, 'rows in memory can be decoded');
    return data;
  }
}

/** A table for rows whose number grows with the history. They take a fraction of the memory that they would as objects. */
export class PackedTable<Data> extends PackedRows<Data> {
  readonly #changes: ChangeSet;

  constructor(changes: ChangeSet, type: RowType<string, Data>) {
    super(type);
    this.#changes = changes;
  }

  /** Inserts or replaces. */
  put(data: Data): void {
    const id = this.type.idOf(data);
    const value = this.type.encode(data);
    this.packed.set(id, value);
    // Encoding can change a text. If `data` were cached, a read would depend on earlier reads, which differ between nodes.
    this.last = null;
    this.#changes.put(this.#rowOf(id, value));
  }

  delete(id: string): void {
    this.last = null;
    if (this.packed.delete(id)) this.#changes.delete(this.#rowOf(id, new Uint8Array(0)));
  }

  /** Deletes the rows whose ids begin with the prefix, without visiting them all. */
  deleteAll(prefix: string): void {
    const ids: string[] = [];
    for (const [id] of this.packed.entries(prefix)) if (ids.push(id) > mostSingleDeletions) break;
    if (ids.length <= mostSingleDeletions) {
      for (const id of ids) this.delete(id);
      return;
    }
    this.last = null;
    this.packed.deleteAll(prefix);
    this.#changes.dropRows(this.type.prefix + prefix);
  }

  /** A copy that later changes do not affect. */
  copy(): PackedRows<Data> {
    return new PackedRows(this.type, this.packed.copy());
  }

  /** Takes over stored rows, all of which can be decoded. */
  restore(packed: PackedMap): void {
    this.packed = packed;
    this.last = null;
  }

  *rows(): Iterable<Row> {
    for (const [id, value] of this.packed.entries()) yield this.#rowOf(id, value);
  }

  clear(): void {
    this.restore(new PackedMap());
  }

  #rowOf(id: string, value: Uint8Array): Row {
    return { key: this.type.prefix + id, noted: false, encode: () => value };
  }
}
