/** Tables of plain data. A row type declares the fields of its rows; their bytes follow from that. */
import { ByteWriter, MalformedBytes, readAll } from '../codecs/bytes.ts';
import { type DataOf, type Fields, record, skipField } from '../codecs/fields.ts';
import type { ChangeSet, Row } from './changes.ts';

export interface RowType<Id extends string | number, Data> {
  readonly prefix: string;
  idOf(data: Data): Id;
  encode(data: Data): Uint8Array;
  /** `id`: the key without its prefix. Null when the row is damaged or of a newer version. */
  decode(id: string, value: Uint8Array): Data | null;
  /** Whether `decode` accepts the value, but faster. */
  isValid?(value: Uint8Array): boolean;
}

interface RowOptions<Id extends string | number, Key, Of extends Fields> {
  readonly prefix: string;
  idOf(data: Key): Id;
  /** What the key says is not repeated in the value. */
  parseId(id: string): Key;
  /** In the order of their bytes. */
  readonly fields: Of;
}

const version = 1;

// Scratch space: `begin` starts every encoding afresh.
const writer = new ByteWriter();

export function rowType<Id extends string | number, Key extends object, Of extends Fields>(
  options: RowOptions<Id, Key, Of>,
): RowType<Id, Key & DataOf<Of>> {
  const { prefix, idOf, parseId } = options;
  const fields = record(options.fields);
  return {
    prefix,
    idOf,
    encode(data) {
      writer.begin(version);
      fields.write(writer, data);
      return writer.take();
    },
    decode: (id, value) =>
      readAll(value, (reader) => {
        if (reader.byte() !== version) throw new MalformedBytes('unknown version');
        // With two spreads, V8 gives each row a hidden class of its own.
        return Object.assign({}, parseId(id), fields.read(reader));
      }),
    isValid: (value) =>
      readAll(value, (reader) => {
        if (reader.byte() !== version) return false;
        skipField(fields, reader);
        return true;
      }) === true,
  };
}

class DataRow<Data> implements Row {
  data: Data;
  noted = false;
  readonly #type: RowType<string | number, Data>;

  constructor(data: Data, type: RowType<string | number, Data>) {
    this.data = data;
    this.#type = type;
  }

  get key(): string {
    return this.#type.prefix + this.#type.idOf(this.data);
  }

  encode(): Uint8Array {
    return this.#type.encode(this.data);
  }
}

/** Rows by id, in insertion order. Data is replaced, never modified, and every change is recorded for the store. */
export class Table<Id extends string | number, Data> {
  readonly #changes: ChangeSet;
  readonly #type: RowType<Id, Data>;
  readonly #rows = new Map<Id, DataRow<Data>>();

  constructor(changes: ChangeSet, type: RowType<Id, Data>) {
    this.#changes = changes;
    this.#type = type;
  }

  get size(): number {
    return this.#rows.size;
  }

  has(id: Id): boolean {
    return this.#rows.has(id);
  }

  get(id: Id): Data | undefined {
    return this.#rows.get(id)?.data;
  }

  rows(): Iterable<Row & { readonly data: Data }> {
    return this.#rows.values();
  }

  *values(): Generator<Data> {
    for (const { data } of this.#rows.values()) yield data;
  }

  /** Returns a version of `get` that later changes do not affect. */
  frozen(): (id: Id) => Data | undefined {
    const copy = new Map<Id, Data>();
    for (const [id, { data }] of this.#rows) copy.set(id, data);
    return (id) => copy.get(id);
  }

  /** Inserts or replaces. A replaced row keeps its position. */
  put(data: Data): void {
    this.#changes.put(this.#insert(data));
  }

  /** Inserts or replaces, and moves the row to the end. */
  putLast(data: Data): void {
    const id = this.#type.idOf(data);
    const known = this.#rows.get(id);
    this.#rows.delete(id);
    if (known !== undefined) this.#rows.set(id, known);
    this.put(data);
  }

  delete(id: Id): void {
    const row = this.#rows.get(id);
    if (row === undefined) return;
    this.#rows.delete(id);
    this.#changes.delete(row);
  }

  /** Inserts stored rows. */
  restore(all: readonly Data[]): void {
    for (const data of all) this.#insert(data);
  }

  clear(): void {
    this.#rows.clear();
  }

  #insert(data: Data): DataRow<Data> {
    const id = this.#type.idOf(data);
    const known = this.#rows.get(id);
    if (known !== undefined) {
      known.data = data;
      return known;
    }
    const row = new DataRow(data, this.#type);
    this.#rows.set(id, row);
    return row;
  }
}
