import * as fc from 'fast-check';
import t from 'tap';
import {
  type ChunkRequest,
  decodeCompleteness,
  decodeCopy,
  decodeHoldings,
  decodeRequest,
  decodeStored,
  encodeCompleteness,
  encodeCopy,
  encodeHoldings,
  encodeRequest,
  encodeStored,
  maxChunksPerRequest,
} from '../../src/files/chunk-requests.ts';

const address = fc
  .uint8Array({ minLength: 32, maxLength: 32 })
  .map((bytes) => Buffer.from(bytes).toString('hex'));
const request: fc.Arbitrary<ChunkRequest> = fc.oneof(
  fc.record({
    kind: fc.constant('put' as const),
    manifest: address,
    address,
    content: fc.uint8Array({ maxLength: 200 }),
  }),
  fc.record({ kind: fc.constant('holds' as const), manifest: address }),
  fc.record({
    kind: fc.constant('get' as const),
    addresses: fc.array(address, { minLength: 1, maxLength: maxChunksPerRequest }),
  }),
  fc.constant({ kind: 'complete' as const }),
  fc.record({ kind: fc.constant('relay-holds' as const), manifest: address, node: fc.nat() }),
);

t.test('chunk requests: decoding an encoded request returns the same request', async (t) => {
  await fc.assert(
    fc.property(request, (asked) => {
      t.same(decodeRequest(encodeRequest(asked)), asked);
    }),
  );
});

t.test('chunk requests: decoding invalid bytes never throws', async () => {
  await fc.assert(
    fc.property(request, fc.nat(), fc.integer({ min: 0, max: 255 }), (asked, where, byte) => {
      const bytes = encodeRequest(asked).slice();
      bytes[where % bytes.length] = byte;
      decodeRequest(bytes);
      decodeRequest(bytes.subarray(0, where % bytes.length));
    }),
  );
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat({ max: 100 }), (bytes, count) => {
      decodeRequest(bytes);
      decodeStored(bytes);
      decodeHoldings(bytes, count);
      decodeCompleteness(bytes);
      decodeCopy(bytes);
    }),
  );
});

t.test('chunk requests: answers survive encoding, and invalid ones are decoded as failures', async (t) => {
  for (const held of [[], [true], [false, true, true], Array.from({ length: 17 }, (_, at) => at % 3 === 0)]) {
    t.strictSame(decodeHoldings(encodeHoldings(held), held.length), held);
  }
  t.equal(decodeHoldings(encodeHoldings(null), 3), null);
  t.equal(decodeHoldings(encodeHoldings([true]), 9), null, 'answer for another number of chunks');
  t.equal(decodeHoldings(undefined, 0), null);
  for (const stored of ['stored', 'no-upload', 'busy', 'failed', 'no-room'] as const) {
    t.equal(decodeStored(encodeStored(stored)), stored);
  }
  t.equal(decodeStored(Uint8Array.of(200)), 'failed');
  t.equal(decodeStored(undefined), 'failed');
  for (const missing of [null, 0, 7, 2 ** 32 - 1]) {
    t.equal(decodeCompleteness(encodeCompleteness(missing)), missing);
  }
  t.strictSame(decodeCopy(encodeCopy(Uint8Array.of(1, 2))), Uint8Array.of(1, 2));
  t.equal(decodeCopy(encodeCopy(null)), null);
});
