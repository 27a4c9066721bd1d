/** A text field with a list to choose from, by arrow keys and Enter or by a click. */

import type { ComponentChildren, JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import { isComposing } from '../../model/keys.ts';
import { useTexts } from '../context.ts';

export interface PickerOption {
  readonly key: string;
  readonly content: ComponentChildren;
  readonly choose: () => void;
}

interface Props {
  readonly label: string;
  readonly text: string;
  readonly options: readonly PickerOption[];
  /** Shown if nothing matches the text. */
  readonly emptyText?: string;
  /** Takes the focus also on a phone. */
  readonly autofocus?: boolean;
  /** Takes Enter while nothing is typed or selected. */
  readonly onSubmit?: (() => void) | undefined;
  readonly onInput: (text: string) => void;
}

export function Picker(props: Props): JSX.Element {
  const { label, text, options, emptyText, autofocus = false, onSubmit, onInput } = props;
  const texts = useTexts();
  const id = useId();
  /** Key of the selected option. An index would change when results arrive. */
  const [picked, setPicked] = useState<string | null>(null);
  const at = Math.max(
    text === '' && onSubmit !== undefined ? -1 : 0,
    options.findIndex(({ key }) => key === picked),
  );
  const handleKey = (event: KeyboardEvent): void => {
    if (isComposing(event)) return;
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (step !== undefined && options.length > 0) {
      event.preventDefault();
      const next = (at + step + options.length) % options.length;
      setPicked(options[next]?.key ?? null);
      document.getElementById(`${id}-${next}`)?.scrollIntoView({ block: 'nearest' });
    } else if (event.key === 'Enter') {
      event.preventDefault();
      (at < 0 ? onSubmit : options[at]?.choose)?.();
    }
  };
  return (
    <div class="picker">
      <input
        type="text"
        role="combobox"
        aria-expanded={options.length > 0}
        aria-controls={`${id}-list`}
        aria-activedescendant={options[at] === undefined ? undefined : `${id}-${at}`}
        aria-autocomplete="list"
        aria-label={label}
        placeholder={label}
        autocomplete="off"
        spellcheck={false}
        autofocus={autofocus}
        value={text}
        onInput={(event) => {
          onInput(event.currentTarget.value);
          setPicked(null);
        }}
        onKeyDown={handleKey}
      />
      <OptionList id={id} label={label} options={options} selected={at} />
      {options.length === 0 && text !== '' && (
        <p class="hint" role="status">
          {emptyText ?? texts.jump.nothing}
        </p>
      )}
    </div>
  );
}

interface ListProps extends Pick<Props, 'label' | 'options'> {
  readonly id: string;
  readonly selected: number;
}

/** The focus stays in the text field that controls the list. */
export function OptionList({ id, label, options, selected }: ListProps): JSX.Element {
  return (
    <div class="options" role="listbox" id={`${id}-list`} aria-label={label} hidden={options.length === 0}>
      {options.map(({ key, content, choose }, at) => (
        <button
          type="button"
          key={key}
          id={`${id}-${at}`}
          role="option"
          tabIndex={-1}
          aria-selected={at === selected}
          onMouseDown={(event) => event.preventDefault()}
          onClick={choose}
        >
          {content}
        </button>
      ))}
    </div>
  );
}
