/**
 * Encodings of values. Commands, receipts and rows are declared as records of fields, in the order of their bytes. Types, encoding and
 * fingerprint follow from the declaration.
 */
import { type ByteReader, type ByteWriter, MalformedBytes } from './bytes.ts';

export interface Field<Value> {
  write(writer: ByteWriter, value: Value): void;
  /** Throws `MalformedBytes`. */
  read(reader: ByteReader): Value;
  /** Checks and passes the bytes as `read` does, without building the value. */
  skip?(reader: ByteReader): void;
  /** The client's input, for the fingerprint of its request. */
  texts(value: Value): readonly string[];
}

/** The property may be absent. */
export interface OptionalField<Value> extends Field<Value | undefined> {
  readonly isOptional: true;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;

type ValueOf<Of> = Of extends Field<infer Value> ? Value : never;
type OptionalKeys<Of extends Fields> = {
  [Key in keyof Of]: Of[Key] extends OptionalField<unknown> ? Key : never;
}[keyof Of];

/** Type of the object that the fields declare. */
export type DataOf<Of extends Fields> = Flat<
  { readonly [Key in Exclude<keyof Of, OptionalKeys<Of>>]: ValueOf<Of[Key]> } & {
    readonly [Key in OptionalKeys<Of>]?: Exclude<ValueOf<Of[Key]>, undefined>;
  }
>;
export type Flat<Type> = { [Key in keyof Type]: Type[Key] };

export const text: Field<string> = {
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text(),
  texts: (value) => [value],
};

/** A non-negative integer. */
export const integer: Field<number> = {
  write: (writer, value) => writer.integer(value),
  read: (reader) => reader.integer(),
  texts: (value) => [String(value)],
};

/** `yes` and `no`: texts for the fingerprint. */
export function flag(yes = 'true', no = 'false'): Field<boolean> {
  return {
    write: (writer, value) => writer.byte(value ? 1 : 0),
    read: readFlag,
    texts: (value) => [value ? yes : no],
  };
}

/** Null is encoded as the empty text. */
export const textOrNull: Field<string | null> = {
  write: (writer, value) => writer.text(value ?? ''),
  read: (reader) => reader.text() || null,
  texts: (value) => [shown(value)],
};

/** Null is encoded as 0. */
export const positiveOrNull: Field<number | null> = {
  write: (writer, value) => writer.integer(value ?? 0),
  read: (reader) => reader.integer() || null,
  texts: (value) => [String(value ?? 0)],
};

/** Null is encoded as 0, and n as n + 1. */
export const nonNegativeOrNull: Field<number | null> = {
  write: (writer, value) => writer.integer(value === null ? 0 : value + 1),
  read(reader) {
    const written = reader.integer();
    return written === 0 ? null : written - 1;
  },
  texts: (value) => [String(value)],
};

const presence = { absent: 0, none: 1, given: 2 } as const;

/** Distinguishes null from absent. */
export const optionalTextOrNull: OptionalField<string | null> = {
  isOptional: true,
  write(writer, value) {
    writer.byte(value === undefined ? presence.absent : value === null ? presence.none : presence.given);
    if (typeof value === 'string') writer.text(value);
  },
  read(reader) {
    const form = reader.byte();
    if (form === presence.absent) return undefined;
    if (form === presence.none) return null;
    if (form === presence.given) return reader.text();
    throw new MalformedBytes('neither absent, none nor given');
  },
  texts: (value) => [shown(value)],
};

export const optionalText: OptionalField<string> = {
  ...optionalTextOrNull,
  read: (reader) => optionalTextOrNull.read(reader) ?? undefined,
};

/** A single value, or absent. */
export function optionalLiteral<const Mark extends string>(mark: Mark): OptionalField<Mark> {
  return {
    isOptional: true,
    write: (writer, value) => writer.byte(value === undefined ? 0 : 1),
    read: (reader) => (readFlag(reader) ? mark : undefined),
    texts: (value) => [value ?? ''],
  };
}

/** Encodes the fields in order. */
export function record<Of extends Fields>(fields: Of): Field<DataOf<Of>> {
  const all = Object.entries(fields);
  return {
    write(writer, value) {
      const values = value as Readonly<Record<string, unknown>>;
      for (const [name, field] of all) field.write(writer, values[name]);
    },
    read(reader) {
      const values: Record<string, unknown> = {};
      for (const [name, field] of all) {
        const value = field.read(reader);
        if (value !== undefined) values[name] = value;
      }
      return values as DataOf<Of>;
    },
    skip(reader) {
      for (const [, field] of all) skipField(field, reader);
    },
    texts(value) {
      const values = value as Readonly<Record<string, unknown>>;
      return all.flatMap(([name, field]) => field.texts(values[name]));
    },
  };
}

export function list<Value>(field: Field<Value>): Field<readonly Value[]> {
  return {
    write(writer, values) {
      writer.integer(values.length);
      for (const value of values) field.write(writer, value);
    },
    read(reader) {
      const values: Value[] = [];
      for (let left = reader.count(); left > 0; left--) values.push(field.read(reader));
      // A copy has no spare capacity, which is 16 elements after the first `push`.
      return values.slice();
    },
    skip(reader) {
      for (let left = reader.count(); left > 0; left--) skipField(field, reader);
    },
    texts: (values) => values.map((value) => field.texts(value).join(' ')),
  };
}

/** Throws `MalformedBytes`. */
export function skipField(field: Field<unknown>, reader: ByteReader): void {
  if (field.skip === undefined) field.read(reader);
  else field.skip(reader);
}

/** Excludes a value that the gateway adds from the fingerprint, since it may differ between retries. */
export function omitFromFingerprint<Of extends Field<unknown>>(field: Of): Of {
  return { ...field, texts: () => [] };
}

/** Distinguishes absent, null and a text. */
export function shown(value: string | null | undefined): string {
  if (value === undefined) return '';
  return value === null ? '-' : `+${value}`;
}

export function readFlag(reader: ByteReader): boolean {
  const value = reader.byte();
  if (value > 1) throw new MalformedBytes('neither yes nor no');
  return value === 1;
}

/** An absent value adds nothing to the fingerprint, so a command can gain such a field. `name` tells the fields apart there. */
export function optional<Value>(name: string, field: Field<Value>): OptionalField<Value> {
  return {
    isOptional: true,
    write(writer, value) {
      writer.byte(value === undefined ? 0 : 1);
      if (value !== undefined) field.write(writer, value);
    },
    read: (reader) => (readFlag(reader) ? field.read(reader) : undefined),
    texts: (value) => (value === undefined ? [] : [name, ...field.texts(value)]),
  };
}

/** Encoded as the position in `values`: append new ones. */
export function oneOf<const Value extends string>(...values: readonly Value[]): Field<Value> {
  return {
    write: (writer, value) => writer.byte(values.indexOf(value)),
    read(reader) {
      const value = values[reader.byte()];
      if (value === undefined) throw new MalformedBytes(`none of ${values.join(', ')}`);
      return value;
    },
    texts: (value) => [value],
  };
}
