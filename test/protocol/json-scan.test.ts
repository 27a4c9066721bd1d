import * as fc from 'fast-check';
import t from 'tap';
import { parseStrictJson } from '../../src/protocol/json-scan.ts';

const key = fc.constantFrom(
  '"a"',
  '"\\u0061"',
  '"0"',
  '":"',
  // Not a single backslash: after that key, `JSON.parse` of Node.js 26 takes "\u0061" for it too.
  '"b\\\\"',
  '"\\":"',
  '""',
  '"length"',
  '"_\\u005fproto__"',
);

function json(depth: number): fc.Arbitrary<{ text: string; isStrict: boolean }> {
  const scalar = fc.oneof(key, fc.constantFrom('1', 'null')).map((text) => ({ text, isStrict: true }));
  if (depth === 0) return scalar;
  const fields = fc.array(fc.tuple(key, json(depth - 1)), { maxLength: 3 });
  const container = fc.tuple(fc.boolean(), fields).map(([isList, entries]) => {
    const keys = isList ? [] : ['__proto__', ...entries.map(([name]) => JSON.parse(name))];
    return {
      text: isList
        ? `[${entries.map(([, { text }]) => text)}]`
        : `{${entries.map(([name, { text }]) => `${name} :${text}`)}}`,
      isStrict: new Set(keys).size === keys.length && entries.every(([, { isStrict }]) => isStrict),
    };
  });
  return fc.oneof(scalar, container);
}

t.test(
  'strict JSON: refuses exactly the texts with a repeated key or __proto__, in any spelling and depth',
  async (t) => {
    const property = fc.property(
      json(4),
      ({ text, isStrict }) => (parseStrictJson(text) !== undefined) === isStrict,
    );
    await t.resolves(fc.assert(property, { seed: 19, numRuns: 3_000 }));
  },
);
