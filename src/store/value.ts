import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { crc32c } from '../base/crc.ts';
import { zlibAtOnce } from '../base/zlib-at-once.ts';
import { StateDamage } from './damage.ts';

/**
 * Every value starts with a version byte and a CRC-32C of its key, the version and its content. This detects damage
 * and swapped values, since `level` verifies nothing on ordinary reads.
 */
export const VALUE_HEADER_BYTES = 5;
/** The version says how the content is encoded. */
const PLAIN = 1;
const BROTLI = 2;

const fastest = { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } };

export function wrapValue(key: string, content: Uint8Array, version = PLAIN): Buffer {
  const value = Buffer.allocUnsafe(VALUE_HEADER_BYTES + content.length);
  value.set(content, VALUE_HEADER_BYTES);
  return addHeader(key, value, version);
}

/** Only for chunks: the checksums of other values are part of the digest, and another version of Node.js may compress differently. */
export function compressValue(key: string, content: Uint8Array): Buffer {
  const compressed = zlibAtOnce(brotliCompressSync, content, fastest);
  return compressed.length < content.length ? wrapValue(key, compressed, BROTLI) : wrapValue(key, content);
}

/** Writes the header of a value whose content is already in place. */
export function addHeader(key: string, value: Buffer, version = PLAIN): Buffer {
  value[0] = version;
  value.writeUInt32LE(checksum(key, value), 1);
  return value;
}

/** Returns the content, which may share the value's memory. Throws `StateDamage`. */
export function unwrapValue(key: string, value: Buffer): Buffer {
  const isCompressed = value[0] === BROTLI;
  checkValue(key, value, isCompressed ? BROTLI : PLAIN);
  const content = value.subarray(VALUE_HEADER_BYTES);
  return isCompressed ? decompress(key, content) : content;
}

function decompress(key: string, content: Buffer): Buffer {
  try {
    return zlibAtOnce(brotliDecompressSync, content, {});
  } catch (cause) {
    throw new StateDamage('value', `The value of ${JSON.stringify(key)} cannot be decompressed.`, { cause });
  }
}

/** Throws `StateDamage`. */
export function checkValue(key: string, value: Buffer, version = PLAIN): void {
  if (value.length < VALUE_HEADER_BYTES || valueChecksum(value) !== checksum(key, value)) {
    throw new StateDamage('value', `The value of ${JSON.stringify(key)} in the state is damaged.`);
  }
  if (value[0] !== version) {
    throw new StateDamage('version', `The value of ${JSON.stringify(key)} was written by a newer version.`);
  }
}

/** Converts a `Buffer`, whose `slice` shares memory, into a plain `Uint8Array`. */
export function toUint8Array(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

/** Returns the checksum in the header. */
export function valueChecksum(value: Buffer): number {
  return value.readUInt32LE(1);
}

// Scratch space: saves a buffer for each key.
const asciiKey = new Uint8Array(64);

export function keyChecksum(key: string): number {
  for (let at = 0; at < key.length; at++) {
    const unit = key.charCodeAt(at);
    if (unit > 127 || at === asciiKey.length) return crc32c(Buffer.from(key, 'utf8'));
    asciiKey[at] = unit;
  }
  return crc32c(asciiKey, 0, 0, key.length);
}

function checksum(key: string, value: Buffer): number {
  const afterVersion = crc32c(value, keyChecksum(key), 0, 1);
  return crc32c(value, afterVersion, VALUE_HEADER_BYTES);
}
