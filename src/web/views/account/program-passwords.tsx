/** Access tokens as passwords for other programs, such as IRC and line clients. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { TokenEntry } from '../../../protocol/requests.ts';
import { failureText } from '../../texts/texts.ts';
import { useApp, useSelect, useTexts, useViewContext } from '../context.ts';
import { ConfirmButton } from '../controls/confirm-button.tsx';
import { CopyField } from '../controls/copy-field.tsx';
import { Field, Form, fieldText } from '../controls/form.tsx';
import { useRequest } from '../controls/use-request.ts';

export function ProgramPasswords(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const me = useSelect((state) => state.me);
  const { isBusy, error, run } = useRequest();
  const [tokens, setTokens] = useState<readonly TokenEntry[]>([]);
  const [created, setCreated] = useState<{ readonly name: string; readonly token: string } | null>(null);
  const [loadError, setLoadError] = useState<string | null>(null);
  const load = async (): Promise<void> => {
    const outcome = await app.chat.tokens.list();
    setLoadError(failureText(texts, outcome));
    if (outcome.kind === 'receipt') setTokens(outcome.value.tokens.toReversed());
  };
  const create = async (form: HTMLFormElement): Promise<void> => {
    const name = fieldText(form, 'program');
    setCreated(null);
    const isDone = await run(async () => {
      const { reply, token } = await app.chat.tokens.create(name);
      if (reply.kind === 'receipt') setCreated({ name, token });
      return reply;
    });
    if (isDone) form.reset();
    await load();
  };
  const revoke = async ({ id, name }: TokenEntry): Promise<void> => {
    if ((await run(() => app.chat.tokens.revoke(id))) && created?.name === name) setCreated(null);
    await load();
  };
  return (
    <details
      class="more"
      onToggle={({ currentTarget: { open } }) => {
        if (open) void load();
      }}
    >
      <summary>{texts.programs.title}</summary>
      <section>
        <p class="hint">{texts.programs.lead(me)}</p>
        {isSecureContext ? (
          <Form isLine submit={create}>
            <Field name="program" label={texts.programs.name} autocomplete="off" required />
            <button type="submit" disabled={isBusy}>
              {texts.programs.create}
            </button>
          </Form>
        ) : (
          <p class="error">{texts.programs.insecure}</p>
        )}
        <p class="error" role="alert">
          {error ?? loadError}
        </p>
        {created !== null && (
          <CopyField label={texts.programs.created(created.name)} value={created.token} texts={texts.copy} />
        )}
        <ul class="programs">
          {tokens.map((token) => (
            <Program key={token.id} token={token} onRevoke={() => void revoke(token)} />
          ))}
        </ul>
      </section>
    </details>
  );
}

interface ProgramProps {
  readonly token: TokenEntry;
  readonly onRevoke: () => void;
}

function Program({ token: { name, usedMs }, onRevoke }: ProgramProps): JSX.Element {
  const { texts, formats, todayMs } = useViewContext();
  return (
    <li>
      <span>
        <bdi>{name}</bdi>
        <span class="hint">
          {usedMs === null ? texts.programs.unused : texts.programs.used(formats.brief(usedMs, todayMs))}
        </span>
      </span>
      <ConfirmButton
        label={texts.programs.revoke}
        name={`${texts.programs.revoke}: ${name}`}
        question={texts.programs.confirmRevoke(name)}
        onConfirm={onRevoke}
      />
    </li>
  );
}
