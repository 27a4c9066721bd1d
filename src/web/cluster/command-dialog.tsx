/** Explains a command, runs it after confirmation, and shows its outcome. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Field, fieldText } from '../views/controls/form.tsx';
import { CommandForm } from './command-form.tsx';
import type { NodeCommand, Outcome } from './commands.ts';
import { Modal } from './modal.tsx';
import type { Catalogue } from './texts/en.ts';

interface Props {
  readonly command: NodeCommand | 'add';
  readonly texts: Catalogue;
  /** Node numbers in use. */
  readonly taken: readonly number[];
  readonly runCommand: (command: NodeCommand) => Promise<Outcome>;
  readonly onClose: () => void;
}

export function CommandDialog({ command, texts, taken, runCommand, onClose }: Props): JSX.Element {
  const [outcome, setOutcome] = useState<Outcome | 'working' | null>(null);
  const kind = command === 'add' ? 'add' : command.kind;
  const submit = async (form: HTMLFormElement): Promise<void> => {
    setOutcome('working');
    const answer = await runCommand(command === 'add' ? addCommandFrom(form) : command);
    setOutcome(answer);
    if (answer.kind === 'done') onClose();
  };
  return (
    <Modal title={texts.command[kind]} onClose={onClose}>
      <CommandForm
        texts={texts}
        label={texts.command.submit[kind]}
        isDangerous={kind !== 'lead' && kind !== 'add'}
        isWorking={outcome === 'working'}
        outcome={outcomeText(outcome, texts)}
        submit={submit}
        onClose={onClose}
      >
        {command === 'add' ? (
          <AddFields node={Math.max(0, ...taken) + 1} texts={texts} />
        ) : (
          <p>{command.kind === 'add' ? '' : texts.command.confirm[command.kind](command.node)}</p>
        )}
      </CommandForm>
    </Modal>
  );
}

function outcomeText(outcome: Outcome | 'working' | null, { command }: Catalogue): string {
  if (outcome === null) return '';
  if (outcome === 'working') return command.working;
  switch (outcome.kind) {
    case 'done':
      return command.done;
    case 'rejected':
      return command.rejected(outcome.text);
    case 'unknown':
      return command.unknown;
    default:
      return outcome satisfies never;
  }
}

const ports = ['peerPort', 'chatPort', 'httpPort'] as const;

function addCommandFrom(form: HTMLFormElement): NodeCommand {
  const host = fieldText(form, 'host');
  const [peerPort = 0, chatPort = 0, httpPort = 0] = ports.map((port) => Number(fieldText(form, port)));
  // The address fields are hidden for a running node.
  const place = host === '' ? null : { host, peerPort, chatPort, httpPort };
  return { kind: 'add', node: Number(fieldText(form, 'node')), place };
}

function AddFields({ node, texts }: { readonly node: number; readonly texts: Catalogue }): JSX.Element {
  const { add } = texts;
  const [isRunning, setRunning] = useState(true);
  const number = { autocomplete: 'off', inputMode: 'numeric', required: true } as const;
  return (
    <>
      <p>{add.explain}</p>
      <Field name="node" label={add.node} value={`${node}`} pattern="[1-9][0-9]{0,3}" {...number} />
      <label class="check">
        <input
          type="checkbox"
          checked={isRunning}
          onInput={({ currentTarget: { checked } }) => setRunning(checked)}
        />
        {add.isRunning}
      </label>
      {!isRunning && (
        <>
          <Field name="host" label={add.host} autocomplete="off" required />
          {ports.map((port) => (
            <Field key={port} name={port} label={add[port]} pattern="[1-9][0-9]{0,4}" {...number} />
          ))}
        </>
      )}
    </>
  );
}
