/**
 * Records on an authenticated connection: length, truncated HMAC over record number and payload, payload. Both sides count the number, so
 * records that are repeated, missing, reordered or altered are detected. A record holds all frames of one run of the event loop.
 *
 * Without a key, records have no HMAC: the connection itself protects them (`channel-binding.ts`).
 */
import { createHmac } from 'node:crypto';
import { MIB } from '../../base/limits.ts';

const macBytes = 16;
const lengthBytes = 4;
/** Maximum size of a record. */
export const recordBytes = 8 * MIB;

/** Why a record was rejected. */
export type FrameFault = 'length' | 'mac';

function mac(key: Uint8Array, number: number, payload: Uint8Array): Buffer {
  const counter = Buffer.allocUnsafe(8);
  counter.writeBigUInt64BE(BigInt(number));
  return createHmac('sha256', key).update(counter).update(payload).digest().subarray(0, macBytes);
}

function headBytesWith(key: Uint8Array | null): number {
  return key === null ? lengthBytes : lengthBytes + macBytes;
}

export class RecordSealer {
  readonly #key: Uint8Array | null;
  #number = 0;

  constructor(key: Uint8Array | null) {
    this.#key = key;
  }

  /** The frames must fit into `recordBytes`. */
  seal(frames: readonly Uint8Array[]): Buffer {
    const headBytes = headBytesWith(this.#key);
    const payloadBytes = frames.reduce((sum, frame) => sum + lengthBytes + frame.length, 0);
    const record = Buffer.allocUnsafe(headBytes + payloadBytes);
    record.writeUInt32BE(payloadBytes);
    let at = headBytes;
    for (const frame of frames) {
      at = record.writeUInt32BE(frame.length, at);
      record.set(frame, at);
      at += frame.length;
    }
    if (this.#key !== null)
      record.set(mac(this.#key, this.#number++, record.subarray(headBytes)), lengthBytes);
    return record;
  }
}

/** Splits a byte stream into verified frames. After a fault, the connection must be closed. */
export class RecordOpener {
  readonly #key: Uint8Array | null;
  #number = 0;
  /** The beginning of the next record. */
  #pieces: Buffer[] = [];
  /** Bytes that must arrive before `#pieces` are worth joining. */
  #missingBytes = 0;

  constructor(key: Uint8Array | null) {
    this.#key = key;
  }

  take(piece: Buffer, onFrame: (frame: Uint8Array) => void): FrameFault | null {
    this.#pieces.push(piece);
    this.#missingBytes -= piece.length;
    if (this.#missingBytes > 0) return null;
    const bytes = this.#pieces.length === 1 ? piece : Buffer.concat(this.#pieces);
    const headBytes = headBytesWith(this.#key);
    let at = 0;
    while (at + headBytes <= bytes.length) {
      const payloadBytes = bytes.readUInt32BE(at);
      if (payloadBytes < lengthBytes || payloadBytes > recordBytes) return 'length';
      const end = at + headBytes + payloadBytes;
      this.#missingBytes = end - bytes.length;
      if (this.#missingBytes > 0) break;
      const payload = bytes.subarray(at + headBytes, end);
      if (!this.#isAuthentic(payload, bytes, at + lengthBytes)) return 'mac';
      if (!split(payload, onFrame)) return 'length';
      at = end;
    }
    this.#pieces = at === bytes.length ? [] : [bytes.subarray(at)];
    return null;
  }

  #isAuthentic(payload: Buffer, bytes: Buffer, macAt: number): boolean {
    if (this.#key === null) return true;
    return mac(this.#key, this.#number++, payload).equals(bytes.subarray(macAt, macAt + macBytes));
  }
}

function split(payload: Buffer, onFrame: (frame: Uint8Array) => void): boolean {
  let offset = 0;
  while (offset < payload.length) {
    if (offset + 4 > payload.length) return false;
    const length = payload.readUInt32BE(offset);
    if (offset + 4 + length > payload.length) return false;
    onFrame(payload.subarray(offset + 4, offset + 4 + length));
    offset += 4 + length;
  }
  return true;
}
