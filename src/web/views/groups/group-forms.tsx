/** Dialogs to create and join groups. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ChangeRequest } from '../../../protocol/operations.ts';
import type { Dialog } from '../../model/app-state.ts';
import { openConversation, useApp, useClose, useSelect, useTexts } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Check, Field, Form, FormMessages, fieldText } from '../controls/form.tsx';
import type { RequestState } from '../controls/use-request.ts';
import { useRequest } from '../controls/use-request.ts';
import { MessageText } from '../messages/message-text.tsx';

const accessChoices = ['open', 'private', 'closed'] as const;

/** `enter` sends a request that makes the user a member, then closes the dialog and opens the group. */
export function useEnterGroup(): RequestState & { enter(request: ChangeRequest): Promise<void> } {
  const app = useApp();
  const close = useClose();
  const state = useRequest();
  const enter = async (request: ChangeRequest): Promise<void> => {
    await state.run(async () => {
      const reply = await app.chat.groups.change(request);
      if (reply.kind === 'receipt' && 'group' in reply.value && close())
        openConversation(app, `#${reply.value.group}`);
      return reply;
    });
  };
  return { ...state, enter };
}

/** "#Launch plan" becomes `Launch-plan`. */
export function groupNameFrom(form: HTMLFormElement): string {
  return fieldText(form, 'group').replace(/^#/, '').replace(/\s+/g, '-');
}

export function NewGroupDialog({ group }: { readonly group: string }): JSX.Element {
  const words = useTexts().group;
  const [access, setAccess] = useState<(typeof accessChoices)[number]>('open');
  const { isBusy, error, enter } = useEnterGroup();
  const submit = (form: HTMLFormElement): Promise<void> => {
    const options = {
      open: {},
      private: { private: true },
      closed: { password: fieldText(form, 'password') },
    };
    return enter({ op: 'create-group', group: groupNameFrom(form), ...options[access] });
  };
  return (
    <DialogFrame title={words.newTitle}>
      <Form submit={submit}>
        <Field
          name="group"
          label={words.name}
          hint={words.nameHint}
          value={group}
          autocomplete="off"
          required
        />
        {accessChoices.map((choice) => (
          <Check
            key={choice}
            group="access"
            {...words.access[choice]}
            isChecked={access === choice}
            onChange={() => setAccess(choice)}
          />
        ))}
        {access === 'closed' && (
          <Field name="password" isSecret label={words.joinPassword} autocomplete="new-password" required />
        )}
        <FormMessages error={error} />
        <button type="submit" class="primary" disabled={isBusy}>
          {words.create}
        </button>
      </Form>
    </DialogFrame>
  );
}

export function JoinGroupDialog({
  dialog,
}: {
  readonly dialog: Extract<Dialog, { readonly kind: 'join-group' | 'join-by-link' }>;
}): JSX.Element {
  const words = useTexts().group;
  const { isBusy, error, enter } = useEnterGroup();
  const isLink = dialog.kind === 'join-by-link';
  const isClosed = !isLink && dialog.closed;
  const known = useSelect(({ groups }) =>
    isLink ? groups.get(dialog.conversation) : [...groups.values()].find(({ name }) => name === dialog.group),
  );
  const name = isLink ? known?.name : dialog.group;
  const app = useApp();
  const close = useClose();
  useEffect(() => {
    if (known?.joined === true && !isBusy && close()) openConversation(app, `#${known.name}`);
  }, [known]);
  const about = known?.description ?? known?.topic;
  const submit = (form: HTMLFormElement): Promise<void> => {
    if (isLink) return enter({ op: 'join-by-link', conversation: dialog.conversation, code: dialog.code });
    return enter({
      op: 'join-group',
      group: dialog.group,
      ...(isClosed ? { password: fieldText(form, 'password') } : {}),
    });
  };
  return (
    <DialogFrame title={name === undefined ? words.invitedTitle : words.joinTitle(name)}>
      <Form submit={submit}>
        {about !== undefined && <MessageText text={about} />}
        {isClosed && (
          <Field name="password" isSecret label={words.joinPassword} autocomplete="off" required />
        )}
        <FormMessages error={error} />
        <button type="submit" class="primary" disabled={isBusy} autofocus={!isClosed}>
          {words.join}
        </button>
      </Form>
    </DialogFrame>
  );
}
