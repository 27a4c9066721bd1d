/** Changes of applied entries, for the store: rows, which are replaced, and streams, whose records are appended and never change. */
export interface Changes {
  /** Row key → new value. A key is in `puts` or in `deletes`, never in both. */
  readonly puts: ReadonlyMap<string, Uint8Array>;
  readonly deletes: ReadonlySet<string>;
  /** Deletes the rows whose keys have one of these prefixes, before `puts`. Each ends with `/`. */
  readonly dropRows: readonly string[];
  /** In order of application. The sequences of a stream have no gaps. */
  readonly appends: readonly StreamAppend[];
  /** Streams to delete. */
  readonly dropStreams: readonly string[];
  /** Applied after the appends. */
  readonly trims: readonly StreamTrim[];
}

export interface StreamAppend {
  /** Printable ASCII without `!`. */
  readonly stream: string;
  /** 1 for the first record of a stream. */
  readonly sequence: number;
  readonly record: Uint8Array;
}

/** Deletes all records below a sequence. At most a few hundred at a time, since the store reads them first. */
export interface StreamTrim {
  readonly stream: string;
  /** At most the last sequence + 1. An empty stream begins there. */
  readonly below: number;
}

export const noChanges: Changes = {
  puts: new Map(),
  deletes: new Set(),
  dropRows: [],
  appends: [],
  dropStreams: [],
  trims: [],
};

/** All rows in key order, in pages: a start reads hundreds of thousands, and waiting for each one is slow. */
export type StoredRows = AsyncIterable<Iterable<readonly [key: string, value: Uint8Array]>>;
