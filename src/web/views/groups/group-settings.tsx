/** What only the owner of a group can change. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ChangeRequest } from '../../../protocol/operations.ts';
import type { HookEntry } from '../../../protocol/requests.ts';
import { failureText } from '../../texts/texts.ts';
import { useSelect, useViewContext } from '../context.ts';
import { ConfirmButton } from '../controls/confirm-button.tsx';
import { CopyField } from '../controls/copy-field.tsx';
import { Choice, Field, Form, FormMessages, fieldText } from '../controls/form.tsx';
import { IconButton } from '../controls/icons.tsx';
import { useRequest } from '../controls/use-request.ts';
import { groupNameFrom } from './group-forms.tsx';
import type { GroupProps } from './group-members.tsx';

export function GroupSettings({ group: entry }: GroupProps): JSX.Element {
  const { app, texts, nameOf } = useViewContext();
  const words = texts.group;
  const group = entry.name;
  const others = useSelect((state) => state.details.members).filter(({ owner }) => !owner);
  const [successor, setSuccessor] = useState('');
  const { isDone, error, run } = useRequest();
  const change = async (request: ChangeRequest): Promise<void> => {
    await run(() => app.chat.groups.change(request));
  };
  const setPassword = async (form: HTMLFormElement): Promise<void> => {
    const password = fieldText(form, 'password');
    await change({ op: 'set-group-password', group, ...(password === '' ? {} : { password }) });
    form.reset();
  };
  const setRetention = (form: HTMLFormElement): Promise<void> => {
    const days = fieldText(form, 'days');
    return change({ op: 'set-group-retention', group, ...(days === '' ? {} : { days: Number(days) }) });
  };
  return (
    <>
      <Form isLine submit={(form) => change({ op: 'rename-group', group, name: groupNameFrom(form) })}>
        <Field name="group" label={words.name} value={group} autocomplete="off" required />
        <button type="submit">{words.rename}</button>
      </Form>
      {entry.private !== true && (
        <Form isLine submit={setPassword}>
          <Field name="password" isSecret label={words.password} autocomplete="new-password" />
          <button type="submit">{words.setPassword}</button>
        </Form>
      )}
      <Form isLine submit={setRetention}>
        <Field
          name="days"
          label={words.retentionDays}
          value={`${entry.keepDays ?? ''}`}
          pattern="[0-9]{0,5}"
          autocomplete="off"
        />
        <button type="submit">{words.setRetention}</button>
      </Form>
      <Form isLine submit={() => change({ op: 'transfer-group', group, user: successor })}>
        <Choice
          label={words.newOwner}
          value={successor}
          choices={[['', '—'], ...others.map(({ name }) => [name, `${nameOf(name)} (@${name})`] as const)]}
          onChoose={setSuccessor}
        />
        <button type="submit" disabled={successor === ''}>
          {words.transfer}
        </button>
      </Form>
      <FormMessages error={error} done={isDone ? texts.account.saved : ''} />
      <div class="dialog-actions">
        {entry.private === true ? (
          <ConfirmButton
            label={words.makePublic}
            question={words.confirmPublic}
            onConfirm={() => void change({ op: 'set-group-private', group, private: false })}
          />
        ) : (
          <button
            type="button"
            onClick={() => void change({ op: 'set-group-private', group, private: true })}
          >
            {words.makePrivate}
          </button>
        )}
        <ConfirmButton
          label={words.deleteGroup}
          question={words.confirmDelete}
          onConfirm={() => void change({ op: 'delete-group', group })}
        />
      </div>
    </>
  );
}

export function GroupWebhooks({ group }: GroupProps): JSX.Element {
  const { app, texts } = useViewContext();
  const words = texts.webhooks;
  const to = `#${group.name}`;
  const me = useSelect((state) => state.me);
  const [loadError, setLoadError] = useState<string | null>(null);
  const [hooks, setHooks] = useState<readonly HookEntry[]>([]);
  const [shown, setShown] = useState<{ readonly name: string; readonly url: string } | null>(null);
  const { isBusy, error, run } = useRequest();
  const load = async (): Promise<void> => {
    const outcome = await app.client.ask({ op: 'hooks' });
    setLoadError(failureText(texts, outcome));
    if (outcome.kind === 'receipt') setHooks(outcome.value.hooks.filter((hook) => hook.to === to));
  };
  useEffect(() => void load(), [to]);
  /** For a name that exists, the cluster answers with that webhook. */
  const create = async (name: string): Promise<void> => {
    await run(async () => {
      const outcome = await app.client.ask({ op: 'create-hook', to, name });
      const path = outcome.kind === 'receipt' ? outcome.value.path : undefined;
      setShown(path === undefined ? null : { name, url: location.origin + path });
      return outcome;
    });
    await load();
  };
  const remove = async (id: number): Promise<void> => {
    if (await run(() => app.client.request({ op: 'remove-hook', id }))) setShown(null);
    await load();
  };
  return (
    <>
      <p class="hint">{words.lead}</p>
      <Form isLine submit={(form) => create(fieldText(form, 'hook'))}>
        <Field name="hook" label={words.name} autocomplete="off" required />
        <button type="submit" class="primary" disabled={isBusy}>
          {texts.group.create}
        </button>
      </Form>
      <FormMessages error={error ?? loadError} />
      {shown !== null && <CopyField label={words.url(shown.name)} value={shown.url} texts={texts.copy} />}
      <ul class="programs">
        {hooks.map(({ id, name, url, by }) => (
          <li key={id}>
            <span>
              <bdi>{name}</bdi>
              {url !== null && <span class="hint">{words.outgoing(url)}</span>}
            </span>
            {url === null && by === me && (
              <IconButton icon="link" label={words.show(name)} onClick={() => void create(name)} />
            )}
            <ConfirmButton
              label={texts.message.remove}
              name={`${texts.message.remove}: ${name}`}
              question={words.confirmRemove(name)}
              onConfirm={() => void remove(id)}
            />
          </li>
        ))}
      </ul>
    </>
  );
}
