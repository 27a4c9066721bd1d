/**
 * Maps a name to its appearance, to detect names that look alike: letters of other scripts become the Latin letters that they resemble (a
 * subset of the confusables of Unicode TS 39). A fixed table, since all nodes must agree whatever their Unicode version.
 */
import { foldName } from './names.ts';

/** Latin letter → lookalikes, in lower case. */
const lookalikes: Readonly<Record<string, string>> = {
  a: 'аαɑａ',
  b: 'ьЬƅ',
  c: 'сϲᴄｃ',
  d: 'ԁｄ',
  e: 'еҽｅ',
  f: 'ſք',
  g: 'ɡցｇ',
  h: 'һհｈ',
  i: 'іιıɩｉ',
  j: 'јϳｊ',
  k: 'кκｋ',
  l: '1ӏⅼｌ',
  m: 'мｍ',
  n: 'ոпｎ',
  o: '0оοօσｏ',
  p: 'рρｐ',
  q: 'ԛզｑ',
  r: 'гᴦｒ',
  s: 'ѕｓ',
  t: 'тτｔ',
  u: 'υսｕ',
  v: 'νѵｖ',
  w: 'ԝωѡա',
  x: 'хχｘ',
  y: 'уγүｙ',
  z: 'ᴢｚ',
};

/** Latin letter → two letters that look like it. */
const pairs: Readonly<Record<string, string>> = { m: 'rn', w: 'vv' };

const letterOf: ReadonlyMap<string, string> = new Map(
  Object.entries(lookalikes).flatMap(([letter, drawn]) => [...drawn].map((char) => [char, letter])),
);

export function skeletonOf(name: string): string {
  let skeleton = '';
  for (const char of foldName(name)) skeleton += letterOf.get(char) ?? char;
  for (const [letter, pair] of Object.entries(pairs)) skeleton = skeleton.replaceAll(pair, letter);
  return skeleton;
}

/** What an ASCII name, folded, can have where its skeleton has this character. */
export function asciiSpellings(char: string): readonly string[] {
  const drawn = [char, ...(lookalikes[char] ?? ''), pairs[char] ?? ''];
  return drawn.filter((spelling) => /^[\w.-]+$/.test(spelling));
}
