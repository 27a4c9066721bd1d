/** CRC-32C (Castagnoli, RFC 3720 appendix B.4), eight bytes at a time. Browsers and Node have no built-in function for it. */
const POLYNOMIAL = 0x82f63b78;
const TABLES = 8;
const BLOCK_BYTES = 4_096;
/** Fewer bytes are read faster than copied. */
const COPIED_MIN_BYTES = 32;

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

/** Unsigned 32-bit checksum of `bytes[start, end)`. `seed`: the checksum of preceding bytes, as in `crc32c(b, crc32c(a))`. */
export const crc32c = createChecksum();

/** V8 compiles constants of a closure into the code, without bounds checks. Constants of a module become variables in a bundle. */
function createChecksum() {
  const table = makeTables();
  // Input is copied here to be read in aligned words.
  const words = new Int32Array(BLOCK_BYTES / 4);
  const block = new Uint8Array(words.buffer);
  const isLittleEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1;
  const lookUp = (word: number, offset: number): number =>
    (table[offset + 768 + (word & 255)] as number) ^
    (table[offset + 512 + ((word >>> 8) & 255)] as number) ^
    (table[offset + 256 + ((word >>> 16) & 255)] as number) ^
    (table[offset + (word >>> 24)] as number);
  const extendByBlock = (before: number, length: number): number => {
    let crc = before | 0;
    const wordCount = isLittleEndian ? (length >> 3) << 1 : 0;
    for (let at = 0; at < wordCount; at += 2) {
      crc = lookUp(words[at + 1] as number, 0) ^ lookUp(crc ^ (words[at] as number), 1_024);
    }
    for (let at = 4 * wordCount; at < length; at++) crc = extendByByte(crc, block[at] as number);
    return crc;
  };
  const extendByByte = (crc: number, byte: number): number =>
    (crc >>> 8) ^ (table[(crc ^ byte) & 255] as number);

  return (bytes: Uint8Array, seed = 0, start = 0, end: number = bytes.length): number => {
    let crc = ~seed;
    let at = start;
    while (end - at >= COPIED_MIN_BYTES) {
      const length = Math.min(BLOCK_BYTES, end - at);
      block.set(length === bytes.length ? bytes : bytes.subarray(at, at + length));
      crc = extendByBlock(crc, length);
      at += length;
    }
    for (; at < end; at++) crc = extendByByte(crc, bytes[at] as number);
    return ~crc >>> 0;
  };
}
