import { deepStrictEqual, ok } from 'node:assert';
import * as fc from 'fast-check';
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { isCompactFrame, jsonOf, packCompact, unpackCompact } from '../../src/protocol/compact-frames.ts';
import { parseNative } from '../../src/protocol/native-codec.ts';

const runs = { seed: 1, numRuns: 200 };
const count = fc.oneof(fc.nat(3), fc.maxSafeNat());
const name = fc.constantFrom('ann', 'bob', '#team', '東京');
const text = fc.constantFrom('', 'hi', '"\\\n', 'a\0b', '😀', '*[0]', '語'.repeat(9_000), 'x'.repeat(40_000));
const position = {
  conversation: name,
  sequence: count,
  index: count,
  number: count,
  sentMs: count,
  to: name,
};
const send = fc.record({
  op: fc.constant('send'),
  n: count,
  low: count,
  to: fc.oneof(name, fc.constantFrom('', '\0')),
  text: fc.oneof(text, fc.constant('\ud83d')),
});
const sent = fc.record({
  op: fc.constant('send'),
  ...position,
  to: fc.oneof(name, fc.constant('')),
  online: fc.boolean(),
});
const part = fc.oneof(
  send,
  fc.record({ n: count, ok: fc.constant(true), value: sent }),
  fc.record({ ev: fc.constant('message'), ...position, from: name, text }),
  fc.constant('{"op":"ping"}'),
);

t.test('compact frames: carry the same objects as JSON, within the size of a frame', async (t) => {
  const property = fc.property(fc.array(part, { maxLength: 12 }), (parts) => {
    const wire = packCompact(parts).map((frame) => Buffer.from(frame));
    ok(wire.every(({ length }) => length <= limits.frameBytes));
    const received = wire
      .map(String)
      .flatMap((frame) => (isCompactFrame(frame) ? (unpackCompact(frame) ?? []) : [frame]));
    deepStrictEqual(
      received.map((each) => JSON.parse(jsonOf(each))),
      parts.map((each) => JSON.parse(jsonOf(each))),
    );
  });
  await t.resolves(fc.assert(property, runs));
});

t.test('compact frames: a node accepts and refuses the same requests as in JSON', async (t) => {
  const property = fc.property(fc.array(part, { maxLength: 6 }), (parts) => {
    deepStrictEqual(packCompact(parts).flatMap(parseNative), parts.map(jsonOf).flatMap(parseNative));
  });
  await t.resolves(fc.assert(property, runs));
});

t.test('compact frames: the example of the manual', async (t) => {
  const parts = [7, 8].map(
    (n) => ({ op: 'send', n, low: 7, to: 'bob', text: n === 7 ? 'hi' : 'there' }) as const,
  );
  t.same(packCompact(parts), ['*[1,7,7,1,8,7]\0bob\0hi\0\0there']);
});

t.test('compact frames: a malformed one is refused as a whole', async (t) => {
  const malformed = [
    '*',
    '*{}',
    '*[9]',
    '*[1,1]\0a\0b',
    '*[1,1,1]\0a',
    '*[1,1,1]\0a\0b\0',
    '*[1,1.5,1]\0a\0b',
    '*[1,"1",1]\0a\0b',
    `*${'['.repeat(30_000)}${']'.repeat(30_000)}`,
  ];
  for (const frame of malformed)
    t.match(parseNative(frame), [{ reply: null, text: 'The compact frame is malformed.' }]);
  t.match(parseNative(`*[${Array(1_025).fill('1,1,1')}]${'\0a\0b'.repeat(1_025)}`), [
    { reply: null, text: /more than 1024/ },
  ]);
  const property = fc.property(
    fc.array(fc.integer({ min: -1, max: 4 })),
    fc.array(fc.string()),
    (numbers, texts) => {
      parseNative([`*[${numbers}]`, ...texts].join('\0'));
    },
  );
  await t.resolves(fc.assert(property, runs));
});
