/** Puts Markdown around the selected text of the composer, or takes it away. */
import { shortcutKey } from './keys.ts';

/** By the key that is pressed with Ctrl or Cmd, as in other editors. */
const marks: Readonly<Record<string, string>> = { b: '**', i: '*', e: '`' };

export interface TextSelection {
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

interface Key {
  readonly key: string;
  readonly code: string;
  readonly ctrlKey: boolean;
  readonly metaKey: boolean;
  readonly altKey: boolean;
  readonly shiftKey: boolean;
}

/** Null: no such key. */
export function markOf(event: Key): string | null {
  const { ctrlKey, metaKey, altKey, shiftKey } = event;
  const isCommand = (ctrlKey || metaKey) && !altKey && !shiftKey;
  return isCommand ? (marks[shortcutKey(event)] ?? null) : null;
}

/** What replaces the text between `from` and `to`, and what is selected afterwards. */
export interface Replacement extends TextSelection {
  readonly from: number;
  readonly to: number;
}

export function toggleMark({ text, start, end }: TextSelection, mark: string): Replacement {
  const inner = text.slice(start, end);
  const isMarked = text.slice(start - mark.length, start) === mark && text.startsWith(mark, end);
  // A single star beside another belongs to bold text.
  const isOther =
    mark === '*' && text.slice(0, start).endsWith('**') && !text.slice(0, start).endsWith('***');
  if (isMarked && !isOther) {
    const from = start - mark.length;
    return { from, to: end + mark.length, text: inner, start: from, end: from + inner.length };
  }
  const first = start + mark.length;
  return { from: start, to: end, text: mark + inner + mark, start: first, end: first + inner.length };
}

/** Puts the prefix of a list or quote before each selected line, or takes it away. */
export function togglePrefix({ text, start, end }: TextSelection, prefix: string): Replacement {
  const from = text.slice(0, start).lastIndexOf('\n') + 1;
  const to = `${text}\n`.indexOf('\n', end);
  const lines = text.slice(from, to).split('\n');
  const isMarked = lines.every((line) => line.startsWith(prefix));
  const next = lines.map((line) => (isMarked ? line.slice(prefix.length) : prefix + line)).join('\n');
  return { from, to, text: next, start: from + next.length, end: from + next.length };
}

/** Selects the address, which the user types or pastes next. */
export function makeLink({ text, start, end }: TextSelection): Replacement {
  const label = `[${text.slice(start, end)}](`;
  const next = `${label}https://)`;
  return { from: start, to: end, text: next, start: start + label.length, end: start + next.length - 1 };
}

/** Several lines become a block. */
export function toggleCode(selection: TextSelection): Replacement {
  const { text, start, end } = selection;
  return toggleMark(selection, text.slice(start, end).includes('\n') ? '\n```\n' : '`');
}

/** In a block of code, Enter begins a line instead of sending. */
export function isInCodeBlock({ text, start }: TextSelection): boolean {
  return (text.slice(0, start).match(/`{3,}/g) ?? []).length % 2 === 1;
}
