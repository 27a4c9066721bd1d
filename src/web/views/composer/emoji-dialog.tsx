/** Finds an emoji by name or category, for a message that is being written or as a reaction. */

import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Dialog } from '../../model/app-state.ts';
import { suggestEmoji } from '../../model/emoji.ts';
import { isComposing } from '../../model/keys.ts';
import { findComposer, useClose, useSelect, useTexts, useViewContext } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { useEmojiList } from '../controls/emoji-text.tsx';
import { moveFocus } from '../controls/menu.tsx';
import { toggleReaction } from '../messages/message-actions.tsx';
import { replaceText } from './replace-text.ts';

const maxFound = 96;
/** As in the style sheet. */
const columns = 8;
const arrowSteps = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns };

export function EmojiDialog({
  dialog,
}: {
  readonly dialog: Extract<Dialog, { readonly kind: 'emoji' | 'reaction' }>;
}): JSX.Element {
  const context = useViewContext();
  const close = useClose();
  const pick = (emoji: string): void => {
    if (!close()) return;
    context.app.settings.rememberEmoji(emoji);
    if (dialog.kind === 'reaction') {
      toggleReaction(context, dialog.message, emoji);
      return;
    }
    const field = findComposer(dialog.thread);
    // After the closing dialog has moved the focus back.
    if (field !== null)
      queueMicrotask(() => replaceText(field, field.selectionStart, field.selectionEnd, emoji));
  };
  return (
    <DialogFrame title={context.texts.emoji.title} size="popover">
      <EmojiPicker onPick={pick} />
    </DialogFrame>
  );
}

export function EmojiPicker({ onPick }: { readonly onPick: (emoji: string) => void }): JSX.Element {
  const texts = useTexts();
  const recent = useSelect((state) => state.settings.recentEmoji);
  const all = useEmojiList();
  const grid = useRef<HTMLDivElement>(null);
  const [text, setText] = useState('');
  const [page, setPage] = useState(0);
  const firsts = all.filter(({ category }, at) => category !== all[at - 1]?.category);
  // The recent ones are there even if the list cannot be loaded.
  const usual =
    page > 0 ? [] : recent.map((emoji) => all.find((each) => each.emoji === emoji) ?? { emoji, names: [] });
  const found =
    text === ''
      ? [...new Set([...usual, ...all.filter(({ category }) => category === firsts[page]?.category)])]
      : suggestEmoji(all, text.toLowerCase().replaceAll(':', '').replaceAll(' ', '_'), maxFound);
  const handleKey = (event: KeyboardEvent): void => {
    if (isComposing(event) || (event.key !== 'Enter' && event.key !== 'ArrowDown')) return;
    event.preventDefault();
    const first = grid.current?.querySelector('button');
    if (event.key === 'Enter') first?.click();
    else first?.focus();
  };
  return (
    <div class="emoji-picker">
      <input
        type="search"
        aria-label={texts.emoji.hint}
        placeholder={texts.emoji.hint}
        autocomplete="off"
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={handleKey}
      />
      <div
        class="emoji-grid"
        key={page}
        ref={grid}
        role="toolbar"
        aria-label={texts.emoji.title}
        onKeyDown={(event) => moveFocus(event, 'button', arrowSteps)}
      >
        {found.map(({ emoji, names: [name = emoji] }, at) => (
          <button
            type="button"
            key={emoji}
            class="icon-button emoji"
            tabIndex={at === 0 ? 0 : -1}
            title={`:${name}:`}
            aria-label={name.replaceAll('_', ' ')}
            onClick={() => onPick(emoji)}
          >
            {emoji}
          </button>
        ))}
        {found.length === 0 && (
          <p class="hint" role="status">
            {texts.jump.nothing}
          </p>
        )}
      </div>
      <div class="emoji-categories">
        {firsts.map(({ emoji, category }, at) => (
          <button
            type="button"
            key={category}
            class="icon-button"
            aria-label={texts.emoji.categories[at] ?? category}
            aria-pressed={text === '' && at === page}
            onClick={() => {
              setPage(at);
              setText('');
            }}
          >
            {emoji}
          </button>
        ))}
      </div>
    </div>
  );
}
