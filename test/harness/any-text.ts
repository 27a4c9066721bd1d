import * as fc from 'fast-check';

const firstSurrogate = 0xd800;
const surrogates = 0x800;
/** As often of one, two, three and four bytes in UTF-8. */
const character = fc
  .oneof(...[0x7f, 0x7ff, 0xffff - surrogates, 0x10ffff - surrogates].map((most) => fc.nat(most)))
  .map((at) => String.fromCodePoint(at < firstSurrogate ? at : at + surrogates));

/** Well-formed text of any code points. The unit `binary` of fast-check takes seconds to build a table of them all. */
export function anyText(constraints: fc.StringSharedConstraints = {}): fc.Arbitrary<string> {
  return fc.string({ ...constraints, unit: character });
}
