/** A modal dialog, based on the `dialog` element. */

import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { isComposing } from '../../model/keys.ts';
import { hasKeyboard, isNarrow } from '../../platform/screen.ts';
import { useClose, useTexts } from '../context.ts';
import { IconButton } from './icons.tsx';

interface Props {
  readonly title: string;
  /** A popover stands beside the element that opened it, and shows no title. */
  readonly size?: 'small' | 'large' | 'full' | 'popover';
  readonly onKeyDown?: (event: KeyboardEvent) => void;
  readonly children: ComponentChildren;
}

export function DialogFrame({ title, size = 'small', onKeyDown, children }: Props): JSX.Element {
  const texts = useTexts();
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  const close = useClose();
  // Open before the next key press, which is meant for the dialog.
  useLayoutEffect(() => (dialog.current === null ? undefined : openModal(dialog.current)), []);
  // Fields may appear later, with a response.
  useLayoutEffect(() => {
    if (dialog.current !== null && document.activeElement?.id === id) focusFirst(dialog.current);
  });
  return (
    <dialog
      ref={dialog}
      class={`dialog dialog-${size}`}
      aria-labelledby={id}
      onClose={close}
      onKeyDown={(event) => {
        onKeyDown?.(event);
        if (event.key !== 'Escape' || isComposing(event)) return;
        // The browser's close event comes too late for the next key press.
        event.preventDefault();
        close();
      }}
      onMouseDown={(event) => {
        if (event.target !== dialog.current) return;
        // Keep the browser from moving the focus, which returns to the previous element.
        event.preventDefault();
        close();
      }}
    >
      <div class="dialog-body">
        <header class="dialog-head">
          <h2 id={id} tabIndex={-1}>
            {title}
          </h2>
          <IconButton icon="close" label={texts.dialog.close} onClick={close} />
        </header>
        {children}
      </div>
    </dialog>
  );
}

/**
 * Returns a function that closes the dialog and restores the focus. Chromium's own restoration leaves text fields without a caret.
 */
function openModal(dialog: HTMLDialogElement): () => void {
  const before = document.activeElement;
  // The buttons of a message disappear while a dialog is open.
  const row = before?.closest('article');
  const anchor = before === document.body ? undefined : before?.getBoundingClientRect();
  if (before instanceof HTMLElement) before.blur();
  dialog.showModal();
  if (anchor !== undefined && dialog.matches('.dialog-popover') && !isNarrow()) placeBeside(dialog, anchor);
  focusFirst(dialog);
  return () => {
    dialog.close();
    const target = before?.isConnected === true ? before : row;
    if (target instanceof HTMLElement) target.focus({ preventScroll: true });
  };
}

/** Below the anchor or else above it, and always within the window. */
function placeBeside(dialog: HTMLDialogElement, anchor: DOMRect): void {
  const gap = 6;
  const { offsetWidth: width, offsetHeight: height } = dialog;
  const left = anchor.left + width + gap < innerWidth ? anchor.left : anchor.right - width;
  const top =
    anchor.bottom + height + 2 * gap < innerHeight ? anchor.bottom + gap : anchor.top - gap - height;
  dialog.style.margin = `${Math.max(gap, top)}px auto auto ${Math.max(gap, left)}px`;
}

/** Focuses the first field, else the title, but never the close button. On a phone, only a search opens the keyboard. */
function focusFirst(dialog: HTMLDialogElement): void {
  const find = (selector: string) => dialog.querySelector<HTMLElement>(selector);
  const field = hasKeyboard() ? find('input:not([hidden]), select, textarea, .menu button') : null;
  (find('[autofocus]') ?? field ?? find('h2'))?.focus();
}
