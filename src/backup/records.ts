/**
 * Content of a backup before encryption: a head, the state in transfer frames, the chunks of files, and an end with
 * their counts. Each record consists of kind (1 byte), length (4 bytes, little-endian) and content.
 */
import { CodedError } from '../base/errors.ts';
import { MIB } from '../base/limits.ts';

export interface BackupHead {
  readonly version: 1;
  /** Name of the cluster. */
  readonly cluster: string;
  /** Node that created the backup. */
  readonly node: number;
  readonly madeMs: number;
  /** Log index of the state. */
  readonly index: number;
  /** Term of that entry. Absent from the backups of older versions. */
  readonly term?: number;
  /** Approximate size of all files, for a progress bar. */
  readonly fileBytes: number;
  /** Only in the backup of a damaged survivor. Older versions ignore it. */
  readonly damage?: SourceDamage;
}

/** Numbers of records that were replaced by placeholders. */
export interface Losses {
  messages: number;
  /** Edits, deletions and reactions. Only the text of an edit is lost with its record: the rows have the rest. */
  amendments: number;
  pictures: number;
}

export interface SourceDamage extends Readonly<Losses> {
  /** The log was unusable, so the last changes may be missing. */
  readonly log: boolean;
}

export interface BackupEnd {
  readonly frames: number;
  readonly pieces: number;
  /** Number of chunks that no node had. */
  readonly missing: number;
}

export type BackupRecord =
  | { readonly kind: 'head'; readonly head: BackupHead }
  /** A frame of `StateStore.exportSnapshot`. */
  | { readonly kind: 'frame'; readonly frame: Uint8Array }
  /** A manifest or a file chunk. The address is its SHA-256. */
  | { readonly kind: 'piece'; readonly address: string; readonly content: Uint8Array }
  /** A referenced manifest or chunk that no reachable node had. */
  | { readonly kind: 'missing'; readonly address: string }
  | { readonly kind: 'end'; readonly end: BackupEnd };

const HEAD = 1;
const FRAME = 2;
const PIECE = 3;
const MISSING = 4;
const END = 5;
const PREFIX_BYTES = 5;
const ADDRESS_BYTES = 32;
/** Maximum record size: a manifest and its address. Limits the memory of a reader. */
const RECORD_BYTES = 1 * MIB + 1_024;

export function encodeRecord(record: BackupRecord): Uint8Array {
  switch (record.kind) {
    case 'head':
      return withPrefix(HEAD, [encodeJson(record.head)]);
    case 'frame':
      return withPrefix(FRAME, [record.frame]);
    case 'piece':
      return withPrefix(PIECE, [Buffer.from(record.address, 'hex'), record.content]);
    case 'missing':
      return withPrefix(MISSING, [Buffer.from(record.address, 'hex')]);
    case 'end':
      return withPrefix(END, [encodeJson(record.end)]);
    default:
      return record satisfies never;
  }
}

/** Decodes records from a byte stream. Throws CodedError BACKUP_INVALID. */
export class RecordReader {
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #needed = PREFIX_BYTES;

  *read(bytes: Uint8Array): Generator<BackupRecord, void, undefined> {
    this.#parts.push(bytes);
    this.#bytes += bytes.length;
    if (this.#bytes < this.#needed) return;
    let rest = Buffer.concat(this.#parts);
    for (let length = recordLength(rest); length <= rest.length; length = recordLength(rest)) {
      yield decodeRecord(rest.subarray(0, length));
      rest = rest.subarray(length);
    }
    this.#parts = rest.length === 0 ? [] : [rest];
    this.#bytes = rest.length;
    this.#needed = recordLength(rest);
  }

  /** Whether no incomplete record is buffered. */
  get isBetweenRecords(): boolean {
    return this.#bytes === 0;
  }
}

export function invalidBackup(text: string, cause?: unknown): CodedError {
  return new CodedError('BACKUP_INVALID', `The backup cannot be used: ${text}.`, { cause });
}

/** Returns the length of the first record, which may be incomplete; at least the prefix size. */
function recordLength(bytes: Buffer): number {
  if (bytes.length < PREFIX_BYTES) return PREFIX_BYTES;
  const length = bytes.readUInt32LE(1);
  if (length > RECORD_BYTES) throw invalidBackup('a record is too long');
  return PREFIX_BYTES + length;
}

function decodeRecord(bytes: Buffer): BackupRecord {
  const content = bytes.subarray(PREFIX_BYTES);
  switch (bytes.readUInt8(0)) {
    case HEAD:
      return { kind: 'head', head: parseHead(parseJson(content)) };
    case FRAME:
      return { kind: 'frame', frame: content };
    case PIECE:
      return { kind: 'piece', address: readAddress(content), content: content.subarray(ADDRESS_BYTES) };
    case MISSING:
      return { kind: 'missing', address: readAddress(content) };
    case END:
      return { kind: 'end', end: parseEnd(parseJson(content)) };
    default:
      throw invalidBackup('unknown record type, perhaps from a newer version');
  }
}

function parseHead(value: Readonly<Record<string, unknown>>): BackupHead {
  const { version, cluster } = value;
  if (version !== 1) throw invalidBackup('made by a newer version');
  if (typeof cluster !== 'string') throw invalidBackup('invalid head');
  return {
    version,
    cluster,
    node: parseCount(value, 'node'),
    madeMs: parseCount(value, 'madeMs'),
    index: parseCount(value, 'index'),
    ...(value.term === undefined ? {} : { term: parseCount(value, 'term') }),
    fileBytes: parseCount(value, 'fileBytes'),
    ...(value.damage === undefined ? {} : { damage: parseDamage({ ...value.damage }) }),
  };
}

function parseDamage(value: Readonly<Record<string, unknown>>): SourceDamage {
  return {
    messages: parseCount(value, 'messages'),
    amendments: parseCount(value, 'amendments'),
    pictures: parseCount(value, 'pictures'),
    log: value.log === true,
  };
}

function parseEnd(value: Readonly<Record<string, unknown>>): BackupEnd {
  return {
    frames: parseCount(value, 'frames'),
    pieces: parseCount(value, 'pieces'),
    missing: parseCount(value, 'missing'),
  };
}

function parseCount(value: Readonly<Record<string, unknown>>, name: string): number {
  const count = value[name];
  if (typeof count === 'number' && Number.isSafeInteger(count) && count >= 0) return count;
  throw invalidBackup(`invalid field ${name}`);
}

function readAddress(content: Buffer): string {
  if (content.length < ADDRESS_BYTES) throw invalidBackup('a record is too short');
  return content.toString('hex', 0, ADDRESS_BYTES);
}

function parseJson(content: Buffer): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(content.toString('utf8'));
    if (typeof value === 'object' && value !== null) return { ...value };
  } catch (error) {
    throw invalidBackup('invalid record', error);
  }
  throw invalidBackup('invalid record');
}

function encodeJson(value: BackupHead | BackupEnd): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function withPrefix(kind: number, parts: readonly Uint8Array[]): Uint8Array {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt8(kind, 0);
  prefix.writeUInt32LE(
    parts.reduce((sum, { length }) => sum + length, 0),
    1,
  );
  return Buffer.concat([prefix, ...parts]);
}
