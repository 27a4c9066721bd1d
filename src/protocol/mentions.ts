/** The syntax of mentions, for nodes and pages: `@name` and `@all` outside code and links, and `name:` or `name,` at the start, as on IRC. */
import { limits } from '../base/limits.ts';

/** Mentions everyone in a group. */
export const everyone = 'all';
const maxMentions = 200;

/** Scripts without spaces between words, or with suffixes on names: a name may directly follow or precede other text. */
const joined = String.raw`\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\u30fc\p{Script=Hangul}\p{Script=Thai}`;
const letter = String.raw`[\p{L}\p{M}\p{N}]`;
/** With its full-width and small forms. */
const at = '[@＠﹫]';
/** The start of a profile's link without a scheme: `example.org/@ann`. */
const site = String.raw`(?:^|[\s(<"'])[\w.-]{1,64}\.[A-Za-z]{2,24}/`;

/** Pattern source for the `@` of a mention. After a word of a script with spaces, it belongs to an email address: `joe@example.org`. */
export const mentionSign = `${at}(?<!(?:${at}|${site}|(?![${joined}])${letter}_*).)`;
/** Pattern source for the characters that begin with a name. Leaves room for decomposed accents, and for what ends the name. */
export const mentionWord = String.raw`[\p{L}\p{M}\p{N}._-]{1,${2 * limits.nameMaxChars}}`;

/** A link ends at punctuation that a mention can follow without a space, including `，。、：；！？）`. */
const codeOrLink =
  /```[\s\S]*?(?:```|$)|`[^`\n]+`|https?:\/\/[^\s<>"'`,)\uff0c\u3002\u3001\uff1a\uff1b\uff01\uff1f\uff09]+/g;
const mention = new RegExp(`${mentionSign}(${mentionWord})|^(${mentionWord})[:,](?!\\S)`, 'gu');
const nameEnd = new RegExp(
  String.raw`(?<=.)(?=[._-]*(?:$|(?!\p{M})[${joined}]))|(?<=[${joined}])(?=\p{L})`,
  'gu',
);
const startsJoined = new RegExp(`^[${joined}]`, 'u');

export interface Mention {
  /** The names that it can mean, as typed and longest first. */
  readonly names: readonly string[];
  readonly isEveryone: boolean;
}

/** A quick test before `findMentions`. */
export function mayMention(text: string): boolean {
  return /[@\uff20\ufe6b]|^\S+[:,]/.test(text);
}

export function findMentions(text: string): readonly Mention[] {
  const matches = [...text.replace(codeOrLink, ' ').matchAll(mention)].slice(0, maxMentions);
  return matches.map(([, marked, leading]) => {
    const names = namesIn(marked ?? leading ?? '');
    return {
      names,
      isEveryone: marked !== undefined && names.some((name) => normalizeName(name) === everyone),
    };
  });
}

/** The name at the start of a word: one of `known`, else the word up to its final punctuation or a change of script. */
export function likelyName(word: string, known: readonly string[]): string {
  const names = namesIn(word);
  const wanted = known.map(normalizeName);
  return (
    names.find((name) => wanted.includes(normalizeName(name))) ??
    names.findLast((name) => !(startsJoined.test(name) && startsJoined.test(word.slice(name.length)))) ??
    word
  );
}

/** Normalizes width and case for comparison. */
export function normalizeName(name: string): string {
  return name.normalize('NFKC').toLowerCase();
}

/** The names that a word can begin with, longest first. */
function namesIn(word: string): readonly string[] {
  return [...word.matchAll(nameEnd)].map(({ index }) => word.slice(0, index)).reverse();
}
