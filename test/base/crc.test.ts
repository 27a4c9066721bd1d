import t from 'tap';
import { crc32c } from '../../src/base/crc.ts';
import { seededRandom } from '../../src/base/prng.ts';

/** Bitwise reference implementation of CRC-32C. */
function slowCrc(bytes: Uint8Array): number {
  let crc = 0xffffffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

t.test('crc: matches the check values of RFC 3720', async (t) => {
  t.equal(crc32c(new TextEncoder().encode('123456789')), 0xe3069283);
  t.equal(crc32c(new Uint8Array(32)), 0x8a9136aa);
  t.equal(crc32c(new Uint8Array(32).fill(255)), 0x62a8ab43);
  t.equal(crc32c(Uint8Array.from({ length: 32 }, (_, i) => i)), 0x46dd794e);
  t.equal(crc32c(new Uint8Array(0)), 0);
});

t.test('crc: matches the bitwise reference for any length, start and seed', async (t) => {
  const random = seededRandom(7);
  const bytes = Uint8Array.from({ length: 100 }, () => random.below(256));
  for (let start = 0; start < 20; start++) {
    for (let end = start; end <= bytes.length; end += 3) {
      const slice = bytes.subarray(start, end);
      const middle = (start + end) >> 1;
      if (crc32c(bytes, 0, start, end) !== slowCrc(slice)) t.fail(`[${start}, ${end})`);
      if (crc32c(bytes, crc32c(bytes, 0, start, middle), middle, end) !== slowCrc(slice))
        t.fail(`[${start}, ${end}) in two parts`);
    }
  }
});

t.test('crc: matches the reference for long inputs that lie within a larger buffer', async (t) => {
  const random = seededRandom(8);
  const bytes = Buffer.from(Array.from({ length: 9_000 }, () => random.below(256))).subarray(5);
  for (const end of [67, 68, 194, 195, 4_098, 4_099, 4_100, 4_103, 4_118, 8_995]) {
    t.equal(crc32c(bytes, 0, 3, end), slowCrc(bytes.subarray(3, end)));
    t.equal(crc32c(bytes, -2, 3, end), crc32c(bytes, 0xffff_fffe, 3, end), 'a seed may be signed');
  }
});
