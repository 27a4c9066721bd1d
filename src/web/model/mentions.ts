/** Finds `@` mentions in text, and completes the one at the caret. */

/** Scripts without spaces between words, or with suffixes on names: a name may directly follow or precede other text. */
const joined = String.raw`\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}ー\p{Script=Hangul}\p{Script=Thai}`;
const isJoined = new RegExp(`[${joined}]`, 'u');
const inName = String.raw`[\p{L}\p{M}\p{N}]`;
/** `@` in ASCII and full width. After a word of another script it belongs to an email address: `joe@example.org`. */
const opening = `(?<![@＠﹫]|(?![${joined}])${inName}_*)[@＠﹫]`;
const atCaret = new RegExp(`${opening}((?:${inName}|[._-]){0,32})$`, 'u');

/** Pattern source with one group: the letters after an `@`, which begin with a name. Punctuation counts only inside of a name. */
export const mentionPattern = `${opening}(${inName}(?:${inName}|[._-]+[A-Za-z0-9])+)`;

/** A name uses only one of these scripts, as the server requires. */
const scripts = [/[\p{Script=Latin}0-9]/u, /\p{Script=Greek}/u, /\p{Script=Cyrillic}/u, isJoined] as const;
const longestName = 40;

/** Length of the name at the start of `letters`: a name in `wanted`, else everything up to the next script. */
export function nameLength(letters: string, wanted: readonly string[]): number {
  const ends = Array.from({ length: Math.min(letters.length, longestName) - 1 }, (_, at) => at + 2);
  const names = wanted.map(normalizeName);
  return (
    ends.find((end) => canEndAt(letters, end) && names.includes(normalizeName(letters.slice(0, end)))) ??
    ends.find((end) => isOtherScript(letters, end)) ??
    letters.length
  );
}

/** Normalizes width and case for comparison. */
export function normalizeName(name: string): string {
  return name.normalize('NFKC').toLowerCase();
}

function canEndAt(letters: string, end: number): boolean {
  const next = letters.charAt(end);
  return next === '' || (isJoined.test(next) && !/\p{M}/u.test(next)) || isOtherScript(letters, end);
}

function isOtherScript(letters: string, end: number): boolean {
  const next = letters.charAt(end);
  return /\p{L}/u.test(next) && scriptOf(next) !== scriptOf(letters.charAt(0));
}

function scriptOf(letter: string): number {
  return scripts.findIndex((script) => script.test(letter));
}

export interface MentionAtCaret {
  /** Index of the `@`. */
  readonly start: number;
  readonly beginning: string;
}

export function findMention(text: string, caret: number): MentionAtCaret | null {
  const before = text.slice(0, caret);
  const match = atCaret.exec(before);
  const beginning = match?.[1];
  return beginning === undefined ? null : { start: caret - beginning.length - 1, beginning };
}

/** Returns the text with the completed name, and the new caret position. */
export function insertMention(
  text: string,
  { start, beginning }: MentionAtCaret,
  name: string,
): { readonly text: string; readonly caret: number } {
  const rest = text.slice(start + 1 + beginning.length);
  const inserted = `@${name}${rest.startsWith(' ') ? '' : ' '}`;
  return { text: text.slice(0, start) + inserted + rest, caret: start + name.length + 2 };
}
