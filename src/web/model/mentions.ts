/** Completes the mention at the caret. */
import { mentionSign, mentionWord } from '../../protocol/mentions.ts';

const atCaret = new RegExp(`${mentionSign}(${mentionWord}|)$`, 'u');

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
