import { crc32cOfView } from '../base/crc.ts';

/** See the README of this folder for the record layout. */
export const RECORD_HEADER_BYTES = 20;
/** Maximum payload size. Well above the largest command, and small enough to limit searches for records. */
export const RECORD_PAYLOAD_BYTES = 64 * 1024 * 1024;
export const RECORD_VERSION = 1;

export const recordTypes = { segment: 1, start: 2, hardState: 3, entry: 4 } as const;

const CRC = 0;
const LENGTH = 4;
const CHAIN = 8;
const BATCH = 12;
const TYPE = 16;
const VERSION = 17;
const ZERO = 18;

/** A record with a valid CRC. The reader of the file checks that it continues the chain. */
export interface RawRecord {
  readonly crc: number;
  readonly chain: number;
  readonly batch: number;
  readonly type: number;
  readonly version: number;
  readonly payloadStart: number;
  /** Offset after the record. */
  readonly end: number;
}

/** Writes the header in front of an encoded payload and returns the record's CRC. */
export function sealRecord(
  view: DataView,
  at: number,
  end: number,
  fields: { readonly chain: number; readonly batch: number; readonly type: number },
): number {
  view.setUint32(at + LENGTH, end - at - RECORD_HEADER_BYTES, true);
  view.setUint32(at + CHAIN, fields.chain, true);
  view.setUint32(at + BATCH, fields.batch, true);
  view.setUint8(at + TYPE, fields.type);
  view.setUint8(at + VERSION, RECORD_VERSION);
  view.setUint16(at + ZERO, 0);
  const crc = crc32cOfView(view, 0, at + LENGTH, end);
  view.setUint32(at + CRC, crc, true);
  return crc;
}

/** Returns the record at `at`, or null if there is no valid one. */
export function readRecord(view: DataView, at: number): RawRecord | null {
  const length = plausibleLength(view, at);
  if (length === null) return null;
  const end = at + RECORD_HEADER_BYTES + length;
  const crc = view.getUint32(at + CRC, true);
  if (crc32cOfView(view, 0, at + LENGTH, end) !== crc) return null;
  return {
    crc,
    chain: view.getUint32(at + CHAIN, true),
    batch: view.getUint32(at + BATCH, true),
    type: view.getUint8(at + TYPE),
    version: view.getUint8(at + VERSION),
    payloadStart: at + RECORD_HEADER_BYTES,
    end,
  };
}

/** Returns the payload length if a record could start at `at`. Does not check the CRC. */
export function plausibleLength(view: DataView, at: number): number | null {
  if (at + RECORD_HEADER_BYTES > view.byteLength) return null;
  if (view.getUint16(at + ZERO) !== 0 || view.getUint8(at + TYPE) === 0 || view.getUint8(at + VERSION) === 0)
    return null;
  const length = view.getUint32(at + LENGTH, true);
  if (length > RECORD_PAYLOAD_BYTES || at + RECORD_HEADER_BYTES + length > view.byteLength) return null;
  return readBatchOffset(view, at) <= at ? length : null;
}

/** Returns the `batch` field at `at`, even if no record starts there. */
export function readBatchOffset(view: DataView, at: number): number {
  return view.getUint32(at + BATCH, true);
}

const TWO_32 = 2 ** 32;

/** Encodes a safe integer in 8 bytes. */
export function putSafeInteger(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / TWO_32), true);
}

export function getSafeInteger(view: DataView, at: number): number {
  return view.getUint32(at + 4, true) * TWO_32 + view.getUint32(at, true);
}
