/** CRC-32C (Castagnoli, RFC 3720 appendix B.4), sixteen bytes at a time, or by Node.js for longer inputs. */
import zlib from 'node:zlib';

const POLYNOMIAL = 0x82f63b78;
const TABLES = 16;
/** For fewer bytes, creating a view costs more than it saves. */
const VIEW_MIN_BYTES = 65;
/** For fewer bytes, the call of the native function costs more than it saves. */
const NATIVE_MIN_BYTES = 192;

function makeTables(): Int32Array {
  const tables = new Int32Array(256 * TABLES);
  for (let byte = 0; byte < 256; byte++) {
    let value = byte;
    for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ POLYNOMIAL : value >>> 1;
    tables[byte] = value;
  }
  for (let index = 256; index < tables.length; index++) {
    const before = tables[index - 256] ?? 0;
    tables[index] = (before >>> 8) ^ (tables[before & 255] ?? 0);
  }
  return tables;
}

/**
 * Unsigned 32-bit checksum of `bytes[start, end)`. `seed`: the checksum of preceding bytes, as in `crc32c(b, crc32c(a))`. `crc32cOfView` is
 * the same for callers that have a view.
 */
export const { crc32c, crc32cOfView } = createChecksums();

/** V8 compiles constants of a closure into the code, without bounds checks. Constants of a module become variables in a bundle. */
function createChecksums() {
  const table = makeTables();
  // Node.js 26.10 does not have it yet.
  const { crc32c: native } = zlib as { readonly crc32c?: (bytes: Uint8Array, seed: number) => number };
  const lookUp = (word: number, offset: number): number =>
    (table[offset + 768 + (word & 255)] as number) ^
    (table[offset + 512 + ((word >>> 8) & 255)] as number) ^
    (table[offset + 256 + ((word >>> 16) & 255)] as number) ^
    (table[offset + (word >>> 24)] as number);
  const extendByByte = (crc: number, byte: number): number =>
    (crc >>> 8) ^ (table[(crc ^ byte) & 255] as number);

  const crc32cOfView = (view: DataView, seed: number, start: number, end: number): number => {
    if (native !== undefined && end - start >= NATIVE_MIN_BYTES)
      return native(new Uint8Array(view.buffer, view.byteOffset + start, end - start), seed >>> 0);
    let crc = ~seed;
    let at = start;
    for (; at + 16 <= end; at += 16) {
      crc =
        lookUp(view.getInt32(at + 12, true), 0) ^
        lookUp(view.getInt32(at + 8, true), 1_024) ^
        lookUp(view.getInt32(at + 4, true), 2_048) ^
        lookUp(view.getInt32(at, true) ^ crc, 3_072);
    }
    for (; at + 4 <= end; at += 4) crc = lookUp(view.getInt32(at, true) ^ crc, 0);
    for (; at < end; at++) crc = extendByByte(crc, view.getUint8(at));
    return ~crc >>> 0;
  };

  const crc32c = (bytes: Uint8Array, seed = 0, start = 0, end: number = bytes.length): number => {
    if (end - start >= VIEW_MIN_BYTES)
      return crc32cOfView(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), seed, start, end);
    let crc = ~seed;
    for (let at = start; at < end; at++) crc = extendByByte(crc, bytes[at] as number);
    return ~crc >>> 0;
  };
  return { crc32c, crc32cOfView };
}
