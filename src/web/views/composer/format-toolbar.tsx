/** Buttons that put Markdown around the selected text. */

import type { JSX, RefObject } from 'preact';
import type { Replacement, TextSelection } from '../../model/emphasis.ts';
import { makeLink, toggleCode, toggleMark, togglePrefix } from '../../model/emphasis.ts';
import type { Catalogue } from '../../texts/en.ts';
import { useTexts } from '../context.ts';
import { IconButton } from '../controls/icons.tsx';
import { moveFocus } from '../controls/menu.tsx';
import { replaceText } from './replace-text.ts';

type Format = (selection: TextSelection) => Replacement;

const formats: readonly (readonly [keyof Catalogue['composer']['formats'], Format])[] = [
  ['bold', (selection) => toggleMark(selection, '**')],
  ['italic', (selection) => toggleMark(selection, '*')],
  ['struck', (selection) => toggleMark(selection, '~~')],
  ['code', toggleCode],
  ['link', makeLink],
  ['list', (selection) => togglePrefix(selection, '- ')],
  ['quote', (selection) => togglePrefix(selection, '> ')],
];

export function FormatToolbar({
  field,
}: {
  readonly field: RefObject<HTMLTextAreaElement | null>;
}): JSX.Element {
  const words = useTexts().composer;
  return (
    <div
      class="formats"
      role="toolbar"
      aria-label={words.formatting}
      onMouseDown={keepFocus}
      onKeyDown={(event) => moveFocus(event, 'button', { ArrowLeft: -1, ArrowRight: 1 })}
    >
      {formats.map(([name, format], at) => (
        <IconButton
          key={name}
          icon={name}
          label={words.formats[name]}
          tabIndex={at === 0 ? 0 : -1}
          onClick={() => field.current !== null && applyFormat(field.current, format)}
        />
      ))}
    </div>
  );
}

/** Keeps the caret in the text, and a phone's keyboard open. */
export function keepFocus(event: MouseEvent): void {
  event.preventDefault();
}

export function selectionOf({ value, selectionStart, selectionEnd }: HTMLTextAreaElement): TextSelection {
  return { text: value, start: selectionStart, end: selectionEnd };
}

export function applyFormat(field: HTMLTextAreaElement, format: Format): void {
  const next = format(selectionOf(field));
  replaceText(field, next.from, next.to, next.text);
  field.setSelectionRange(next.start, next.end);
}
