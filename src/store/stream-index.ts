import { crc32c } from '../base/crc.ts';
import { PackedMap } from '../base/packed-map.ts';
import { StateDamage } from './damage.ts';
import type { RowDigest } from './head.ts';
import { streamHeadKey } from './keys.ts';
import type { RecordList } from './record-list.ts';
import { RunningDigest } from './row-index.ts';
import { addHeader, VALUE_HEADER_BYTES, valueChecksum } from './value.ts';

/** Range of a stream, and a checksum of all its records in order, independent of chunk borders. */
export interface StreamHead {
  /** Sequence of the last record. */
  readonly last: number;
  readonly chain: number;
  /** Sequence of the first record that was not trimmed, and the checksum of all records before it. */
  readonly first: number;
  readonly base: number;
}

/** Start of a stream after trimming. */
export type StreamFront = Pick<StreamHead, 'first' | 'base'>;

const untrimmed: StreamFront = { first: 1, base: 0 };
export const emptyStream: StreamHead = { last: 0, chain: 0, ...untrimmed };

const HEAD_BYTES = 12;
/** Size of the head of a trimmed stream. */
const TRIMMED_HEAD_BYTES = 24;

/** Returns the head of a stream before its first remaining record. */
export function headBeforeFirst({ first, base }: StreamFront): StreamHead {
  return { last: first - 1, chain: base, first, base };
}

export function chainRecord({ last, chain, first, base }: StreamHead, record: Uint8Array): StreamHead {
  return { last: last + 1, chain: crc32c(record, chain ^ record.length), first, base };
}

export function encodeStreamHead(head: StreamHead): Buffer {
  const bytes = Buffer.allocUnsafe(headBytes(head));
  writeHead(bytes, 0, head);
  return bytes;
}

function headBytes({ first }: StreamFront): number {
  return first === untrimmed.first ? HEAD_BYTES : TRIMMED_HEAD_BYTES;
}

function writeHead(bytes: Buffer, at: number, { last, chain, first, base }: StreamHead): void {
  bytes.writeDoubleLE(last, at);
  bytes.writeUInt32LE(chain, at + 8);
  if (first === untrimmed.first) return;
  bytes.writeDoubleLE(first, at + HEAD_BYTES);
  bytes.writeUInt32LE(base, at + HEAD_BYTES + 8);
}

export function decodeStreamHead(bytes: Buffer): StreamHead {
  if (bytes.length !== HEAD_BYTES && bytes.length !== TRIMMED_HEAD_BYTES)
    throw new StateDamage('value', 'The head of a stream has the wrong length.');
  return readHead(bytes, 0, bytes.length);
}

function readHead(bytes: Buffer, at: number, end: number): StreamHead {
  const isTrimmed = end - at === TRIMMED_HEAD_BYTES;
  return {
    last: bytes.readDoubleLE(at),
    chain: bytes.readUInt32LE(at + 8),
    first: isTrimmed ? bytes.readDoubleLE(at + HEAD_BYTES) : untrimmed.first,
    base: isTrimmed ? bytes.readUInt32LE(at + HEAD_BYTES + 8) : untrimmed.base,
  };
}

// Scratch space: saves a buffer for each read.
const scratch = Buffer.alloc(VALUE_HEADER_BYTES + TRIMMED_HEAD_BYTES);

/**
 * All stream heads, kept in memory. They reveal missing chunks at the end of a stream. The digest does not depend on
 * how changes were batched, so it is equal on all nodes that applied the same entries.
 */
export class StreamIndex {
  /** The values as they are stored. */
  readonly #values = new PackedMap();
  readonly #digest = new RunningDigest();

  get digest(): RowDigest {
    return this.#digest.value;
  }

  has(stream: string): boolean {
    return this.#values.get(stream) !== undefined;
  }

  headOf(stream: string): StreamHead {
    const value = this.#values.get(stream);
    if (value === undefined) return emptyStream;
    scratch.set(value);
    return readHead(scratch, VALUE_HEADER_BYTES, value.length);
  }

  /** Appends records, trims the stream if `cut` is given, and returns the new head to write. */
  extend(
    stream: string,
    records: RecordList,
    cut: { readonly front: StreamFront; readonly startsAt: number | null } | null = null,
  ): { readonly key: string; readonly value: Buffer } {
    const known = this.headOf(stream);
    const last = (cut?.startsAt ?? known.last + 1) - 1 + records.length;
    const { first, base } = cut?.front ?? known;
    const head = { last, chain: records.extendChain(known.chain), first, base };
    const key = streamHeadKey(stream);
    const value = Buffer.allocUnsafe(VALUE_HEADER_BYTES + headBytes(head));
    writeHead(value, VALUE_HEADER_BYTES, head);
    this.put(stream, addHeader(key, value));
    return { key, value };
  }

  /** `value`: a valid head as it is stored, with its header. */
  put(stream: string, value: Buffer): void {
    this.#subtract(stream);
    this.#values.set(stream, value);
    this.#digest.add(valueChecksum(value));
  }

  drop(stream: string): void {
    this.#subtract(stream);
    this.#values.delete(stream);
  }

  #subtract(stream: string): void {
    const before = this.#values.get(stream);
    if (before === undefined) return;
    scratch.set(before);
    this.#digest.remove(valueChecksum(scratch));
  }
}
