/** Creates a link with which others create accounts. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Field, fieldText } from '../../views/controls/form.tsx';
import { CommandForm } from '../command-form.tsx';
import { Modal } from '../modal.tsx';
import type { Catalogue } from '../texts/en.ts';
import type { PeopleDirectory, PeopleOutcome } from './directory.ts';
import { LinkResult } from './link-result.tsx';
import { outcomeText } from './outcome-text.ts';

/** 1 to 365 days. */
const upToYear = '[1-9][0-9]?|[12][0-9]{2}|3[0-5][0-9]|36[0-5]';

interface Props {
  readonly directory: PeopleDirectory;
  readonly texts: Catalogue;
  readonly onClose: () => void;
}

export function InviteDialog({ directory, texts, onClose }: Props): JSX.Element {
  const { people } = texts;
  const [outcome, setOutcome] = useState<PeopleOutcome | 'working' | null>(null);
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const [uses, days] = [Number(fieldText(form, 'uses')), Number(fieldText(form, 'days'))];
    setOutcome('working');
    setOutcome(await directory.run({ kind: 'invite', uses, days }));
  };
  const close = (): void => onClose();
  const hasLink = outcome !== null && outcome !== 'working' && outcome.kind === 'done';
  const number = { autocomplete: 'off', inputMode: 'numeric', required: true } as const;
  return (
    <Modal title={people.invite} step={hasLink ? 'link' : 'form'} onClose={close}>
      {hasLink ? (
        <LinkResult kind="invite" made={outcome} texts={texts} onClose={close} />
      ) : (
        <CommandForm
          texts={texts}
          label={people.create}
          isDangerous={false}
          isWorking={outcome === 'working'}
          outcome={outcomeText(outcome, texts)}
          submit={submit}
          onClose={close}
        >
          <p>{people.inviteLead}</p>
          <Field name="uses" label={people.uses} value="1" pattern="[1-9][0-9]{0,3}" {...number} />
          <Field name="days" label={people.validFor} value="7" pattern={upToYear} {...number} />
        </CommandForm>
      )}
    </Modal>
  );
}
