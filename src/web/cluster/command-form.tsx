/** The end of every dialog that runs a command: its outcome, and the buttons. */
import type { ComponentChildren, JSX } from 'preact';
import { Form } from '../views/controls/form.tsx';
import type { Catalogue } from './texts/en.ts';

interface Props {
  readonly texts: Catalogue;
  /** Of the button that runs the command. */
  readonly label: string;
  readonly isDangerous: boolean;
  readonly isWorking: boolean;
  /** Empty before the command has run. */
  readonly outcome: string;
  readonly submit: (form: HTMLFormElement) => Promise<void>;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function CommandForm(props: Props): JSX.Element {
  const { texts, label, isDangerous, isWorking, outcome, submit, onClose, children } = props;
  return (
    <Form submit={submit}>
      {children}
      <p class="outcome" role="status">
        {outcome}
      </p>
      <div class="buttons">
        <button type="button" onClick={onClose}>
          {texts.command.cancel}
        </button>
        <button type="submit" class={isDangerous ? 'danger' : 'primary'} disabled={isWorking}>
          {label}
        </button>
      </div>
    </Form>
  );
}
