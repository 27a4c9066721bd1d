/** Forms and their fields. */
import type { ComponentChildren, JSX, RefObject, TargetedInputEvent } from 'preact';
import { useId } from 'preact/hooks';

interface FormProps {
  /** Called instead of sending the form. */
  readonly submit: (form: HTMLFormElement) => Promise<void>;
  /** Shows the fields in one line. */
  readonly isLine?: boolean;
  readonly children: ComponentChildren;
}

export function Form({ submit, isLine = false, children }: FormProps): JSX.Element {
  return (
    <form
      class={isLine ? 'form form-line' : 'form'}
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        void submit(form).then(() => restoreFocus(form));
      }}
    >
      {children}
    </form>
  );
}

/** The submit button lost the focus while it was disabled. */
function restoreFocus(form: HTMLFormElement): void {
  if (document.activeElement === document.body)
    form.querySelector<HTMLElement>('input:not([hidden])')?.focus();
}

interface FieldProps {
  readonly name: string;
  readonly label: string;
  readonly hint?: string | undefined;
  readonly isSecret?: boolean;
  readonly value?: string;
  readonly autocomplete: 'username' | 'current-password' | 'new-password' | 'email' | 'name' | 'off';
  readonly required?: boolean;
  /** A regular expression that the browser checks. */
  readonly pattern?: string;
  readonly maxLength?: number;
  readonly inputMode?: 'numeric';
  readonly inputRef?: RefObject<HTMLInputElement | null>;
  readonly suggestions?: readonly string[];
  readonly onInput?: (event: TargetedInputEvent<HTMLInputElement>) => void;
}

export function Field(props: FieldProps): JSX.Element {
  const { name, label, hint, isSecret = false, value, inputRef, suggestions, ...rest } = props;
  const id = useId();
  const described = hint === undefined ? {} : { 'aria-describedby': `${id}-hint` };
  // `value` would overwrite the user's input on each render.
  const list = suggestions === undefined ? {} : { list: `${id}-list` };
  const input = { id, name, ref: inputRef ?? null, defaultValue: value, ...rest, ...described, ...list };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {isSecret ? (
        <input type="password" {...input} />
      ) : (
        <input
          type="text"
          autocapitalize={rest.autocomplete === 'name' ? 'words' : 'none'}
          spellcheck={false}
          {...input}
        />
      )}
      {suggestions !== undefined && (
        <datalist id={`${id}-list`}>
          {suggestions.map((text) => (
            <option key={text} value={text} />
          ))}
        </datalist>
      )}
      {hint !== undefined && (
        <p class="hint" id={`${id}-hint`}>
          {hint}
        </p>
      )}
    </div>
  );
}

/** Trimmed value of a form field. */
export function fieldText(form: HTMLFormElement, name: string): string {
  return String(new FormData(form).get(name) ?? '').trim();
}

export function Choice<T extends string>(props: {
  readonly label: string;
  readonly value: T;
  readonly choices: readonly (readonly [T, string])[];
  readonly onChoose: (value: T) => void;
}): JSX.Element {
  const id = useId();
  const { label, value, choices, onChoose } = props;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        value={value}
        onChange={(event) => {
          const found = choices.find(([choice]) => choice === event.currentTarget.value);
          if (found !== undefined) onChoose(found[0]);
        }}
      >
        {choices.map(([choice, text]) => (
          <option key={choice} value={choice}>
            {text}
          </option>
        ))}
      </select>
    </div>
  );
}

interface CheckProps {
  readonly label: string;
  readonly hint?: string;
  readonly isChecked: boolean;
  /** Makes it a radio button of this group. */
  readonly group?: string;
  readonly onChange: (isChecked: boolean) => void;
}

export function Check({ label, hint, isChecked, group, onChange }: CheckProps): JSX.Element {
  const kind =
    group === undefined ? ({ type: 'checkbox' } as const) : ({ type: 'radio', name: group } as const);
  return (
    <label class="check">
      <input {...kind} checked={isChecked} onChange={(event) => onChange(event.currentTarget.checked)} />
      <span>
        {label}
        {hint !== undefined && <span class="hint">{hint}</span>}
      </span>
    </label>
  );
}

export function FormMessages({
  error,
  done = '',
}: {
  readonly error: string | null;
  readonly done?: string;
}): JSX.Element {
  return (
    <>
      <p class="error" role="alert">
        {error}
      </p>
      <p class="done" role="status">
        {done}
      </p>
    </>
  );
}
