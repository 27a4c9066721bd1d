/** Emoji by the names that GitHub and Slack use, such as `:tada:`. */

/** An entry of the package `gemoji`. */
export interface NamedEmoji {
  readonly emoji: string;
  readonly names: readonly string[];
  readonly tags: readonly string[];
  readonly category: string;
}

export interface EmojiAtCaret {
  /** Of the colon. */
  readonly start: number;
  /** In lower case. */
  readonly beginning: string;
  /** The second colon is there. */
  readonly isComplete: boolean;
}

/** Not in `12:30` or `https://`, nor for smileys such as `:-)`. */
const atCaret = /(?:^|[\s(])(:([a-z+][a-z0-9_+-]+|[-+]1)(:?))$/i;

export function findEmojiName(text: string, caret: number): EmojiAtCaret | null {
  const [, typed, name = '', end] = atCaret.exec(text.slice(0, caret)) ?? [];
  if (typed === undefined) return null;
  return { start: caret - typed.length, beginning: name.toLowerCase(), isComplete: end === ':' };
}

/** First the one with this name, then those whose name begins so, then those with such a word in a name or tag. */
export function suggestEmoji(
  all: readonly NamedEmoji[],
  beginning: string,
  count: number,
): readonly NamedEmoji[] {
  const exact = all.filter(({ names }) => names.includes(beginning));
  const begins = all.filter(({ names }) => names.some((name) => name.startsWith(beginning)));
  const means = all.filter(({ names, tags }) =>
    [...names, ...tags].some((name) => name.split(/[_ ]/).some((word) => word.startsWith(beginning))),
  );
  return [...new Set([...exact, ...begins, ...means])].slice(0, count);
}

/** Splits the text so that every second piece is a name between colons. */
export function splitAtEmojiNames(text: string): readonly string[] {
  return text.split(/(?<![\p{L}\p{N}]):([a-z0-9_+-]{1,40}):(?![\p{L}\p{N}]|:\w+(?![\w:+-]))/u);
}

/** A few emoji without text are shown larger. */
export function isOnlyEmoji(text: string): boolean {
  return /^(?:\p{Emoji_Presentation}|\p{Extended_Pictographic}\ufe0f|\u200d| ){1,12}$/u.test(text);
}
