/** A word or phrase of a search. */
export interface Word {
  /** Tokens that must follow each other. */
  readonly text: string;
  /** Tokens that must match with their punctuation: `--force`, `c++`, `#42`. */
  readonly marked: readonly string[];
  /** The last token also matches as a prefix. */
  readonly isPrefix: boolean;
}

export interface UnwantedWord extends Word {
  /** The word with its minus: `-jar` also finds messages that contain `-jar` literally. Null for a phrase. */
  readonly literal: Word | null;
}

export interface Words {
  readonly wanted: readonly Word[];
  readonly unwanted: readonly UnwantedWord[];
  /** The literal input, `-word` included, which always matches. Null without unwanted words. */
  readonly exact: Word | null;
}

/** Further words are ignored. */
export const maxWords = 16;
/** Shorter prefixes match too many words. */
const minPrefixChars = 3;

const tokenChars = '\\p{L}\\p{M}\\p{N}\\p{Co}\\p{So}';
/** Each of these characters is a token: symbols, and scripts without spaces between words. */
const singleChars =
  '\\p{So}\\p{sc=Han}\\p{sc=Hiragana}\\p{sc=Katakana}ー\\p{sc=Hangul}\\p{sc=Thai}\\p{sc=Lao}\\p{sc=Khmer}\\p{sc=Myanmar}';
/** A token with its punctuation. Punctuation after it may also belong to the next token. */
const tokens = new RegExp(
  `(?<![\\-#])([\\-#]*)"?([${singleChars}]|[[${tokenChars}]--[${singleChars}]]+)(?=([+#]*))`,
  'gv',
);
const anyToken = new RegExp(`[${tokenChars}]`, 'u');
/** Punctuation without a token: `:)`, `???`. */
const bareMarks = new RegExp(`(?<!\\S)[^\\s${tokenChars}]+(?!\\S)`, 'gu');
const separators = /[\p{Cc}\p{Z}]/gu;
/** Letters that Unicode normalization does not decompose. */
const letters: Readonly<Record<string, string>> = {
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
};
const foldedLetters = new RegExp(`[${Object.keys(letters).join('')}]`, 'g');

/** A word or a quoted phrase. A single quotation mark starts a phrase only after a minus, since it may mean inches. */
const typedWords = new RegExp(
  `((?<=\\s)-(?=["#${tokenChars}]))?(?:"([^"]*)(?:"|(?<=\\s-"[^"]*)$)|([^\\s"]+))`,
  'gu',
);

/**
 * Parses search input: `two words` must both match, `"a phrase"` must match exactly, and `-word` after another word must not match. The last
 * word is a prefix unless a space or quotation mark follows. Punctuation alone counts only if there are no words.
 */
export function readWords(typed: string): Words {
  const text = folded(typed);
  const wanted: Word[] = [];
  const unwanted: UnwantedWord[] = [];
  let end = 0;
  let isOpen = false;
  for (const { 0: whole, 1: minus = '', 2: phrase, 3: bare = '', index } of text.matchAll(typedWords)) {
    if (!anyToken.test(whole)) continue;
    const isUnwanted = minus !== '' && wanted.length > 0;
    const isLast = phrase === undefined && index + whole.length === text.length;
    const word = asWord(phrase ?? (isUnwanted ? bare : minus + bare), isLast && !isUnwanted);
    if (isUnwanted) unwanted.push({ ...word, literal: phrase === undefined ? literalOf(whole) : null });
    else wanted.push(word);
    end = index + whole.length;
    isOpen = isLast;
    if (wanted.length + unwanted.length === maxWords) break;
  }
  const exact = unwanted.length === 0 ? null : asWord(text.slice(0, end), isOpen);
  if (wanted.length > 0) return { wanted, unwanted, exact };
  const marked = marksOf(text).slice(0, maxWords);
  return { wanted: marked.length === 0 ? [] : [{ text: '', marked, isPrefix: false }], unwanted, exact };
}

/** Returns the tokens of a text for the index. Those with punctuation come first, so that they do not interrupt phrases. */
export function indexed(text: string): string {
  const plain = folded(text);
  const { marked, bare } = cut(plain);
  return [...marked, ...marksOf(plain), ...bare].join(' ');
}

/** Null if the minus belongs to no token, and so is not indexed. */
function literalOf(text: string): Word | null {
  const word = asWord(text, false);
  return word.marked[0]?.startsWith('-') ? word : null;
}

function asWord(text: string, isOpen: boolean): Word {
  const { marked, bare } = cut(text);
  const isPrefix = isOpen && bare.join('').length >= minPrefixChars;
  return { text: bare.join(' '), marked: [...marked], isPrefix };
}

/** Normalizes Unicode and case. SQLite removes accents. */
function folded(text: string): string {
  return text
    .replaceAll(/\p{DI}/gu, '')
    .normalize('NFKC')
    .replaceAll(separators, ' ')
    .toUpperCase()
    .toLowerCase()
    .replaceAll(foldedLetters, (letter) => letters[letter] ?? letter);
}

function cut(text: string): { readonly marked: ReadonlySet<string>; readonly bare: readonly string[] } {
  const marked = new Set<string>();
  const bare: string[] = [];
  let end = 0;
  for (const { 0: whole, 1: before = '', 2: token = '', 3: behind = '', index } of text.matchAll(tokens)) {
    // A hyphen between letters, as in `t-shirt`, is not part of a token, but `#` in `pull#42` is.
    const isInner = index === end && index > 0;
    if (before !== '' && !isInner) marked.add(before + token);
    if (before.endsWith('#')) marked.add(`#${token}`);
    if (behind !== '') marked.add(token + behind);
    bare.push(token);
    end = index + whole.length;
  }
  return { marked, bare };
}

function marksOf(text: string): readonly string[] {
  return [...new Set(text.match(bareMarks))];
}
