/** Shows a text that is to be passed on, such as a link, with a button that copies it. */
import type { JSX } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { copyText } from '../../platform/copy-text.ts';

interface Props {
  readonly label: string;
  readonly value: string;
  readonly texts: {
    readonly copy: string;
    readonly copied: string;
    /** The text is selected then. */
    readonly notCopied: string;
  };
}

export function CopyField({ label, value, texts }: Props): JSX.Element {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [result, setResult] = useState('');
  useLayoutEffect(() => {
    setResult('');
    input.current?.focus();
    input.current?.setSelectionRange(0, value.length, 'backward');
    input.current?.scrollTo(0, 0);
  }, [value]);
  const copy = async (): Promise<void> => {
    const isCopied = await copyText(value);
    if (!isCopied) input.current?.select();
    setResult(isCopied ? texts.copied : texts.notCopied);
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <div class="copy">
        <input id={id} ref={input} type="text" readOnly value={value} />
        <button type="button" onClick={() => void copy()}>
          {texts.copy}
        </button>
      </div>
      <p class="done" role="status">
        {result}
      </p>
    </div>
  );
}
