/** A button that asks for confirmation in place. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useTexts } from '../context.ts';

interface Props {
  readonly label: string;
  /** For screen readers, where several buttons have the same label. */
  readonly name?: string;
  readonly question: string;
  readonly onConfirm: () => void;
}

export function ConfirmButton({ label, name, question, onConfirm }: Props): JSX.Element {
  const texts = useTexts();
  const [isConfirming, setConfirming] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const wasConfirming = useRef(false);
  // The pressed button is replaced, so move the focus.
  useLayoutEffect(() => {
    if (wasConfirming.current !== isConfirming) button.current?.focus();
    wasConfirming.current = isConfirming;
  }, [isConfirming]);
  if (!isConfirming) {
    return (
      <button
        type="button"
        class="danger"
        ref={button}
        aria-label={name ?? label}
        onClick={() => setConfirming(true)}
      >
        {label}
      </button>
    );
  }
  return (
    <fieldset class="confirm">
      <legend>{question}</legend>
      <button type="button" ref={button} onClick={() => setConfirming(false)}>
        {texts.dialog.no}
      </button>
      <button type="button" class="danger" onClick={onConfirm}>
        {texts.dialog.yes}
      </button>
    </fieldset>
  );
}
