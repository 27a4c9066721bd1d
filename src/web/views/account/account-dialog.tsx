/** Profile, password, logout and deletion of the user's account. */

import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Profile } from '../../../protocol/requests.ts';
import { personOf } from '../../model/directory.ts';
import { toProfilePicture } from '../../platform/file-blobs.ts';
import { failureText } from '../../texts/texts.ts';
import { useApp, useSelect, useTexts, useViewContext } from '../context.ts';
import { Avatar } from '../controls/avatar.tsx';
import { ConfirmButton } from '../controls/confirm-button.tsx';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Field, Form, FormMessages, fieldText } from '../controls/form.tsx';
import { IconButton } from '../controls/icons.tsx';
import { useRequest } from '../controls/use-request.ts';
import { ProgramPasswords } from './program-passwords.tsx';

export function AccountDialog(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const me = useSelect((state) => state.me);
  const { error, run } = useRequest();
  return (
    <DialogFrame title={`${texts.account.title}: ${me}`}>
      <PictureForm />
      <ProfileForm />
      <details class="more">
        <summary>{texts.account.password}</summary>
        <section>
          <PasswordForm />
        </section>
      </details>
      <ProgramPasswords />
      <p class="error" role="alert">
        {error}
      </p>
      <div class="dialog-actions">
        {app.isIdle ? (
          <button type="button" onClick={() => void app.logout()}>
            {texts.account.logOut}
          </button>
        ) : (
          <ConfirmButton
            label={texts.account.logOut}
            question={texts.account.confirmLogOut}
            onConfirm={() => void app.logout()}
          />
        )}
        <ConfirmButton
          label={texts.account.deleteAccount}
          question={texts.account.confirmDelete}
          onConfirm={() => void run(() => app.deleteAccount())}
        />
      </div>
    </DialogFrame>
  );
}

function PictureForm(): JSX.Element {
  const { app, texts, people } = useViewContext();
  const me = useSelect((state) => state.me);
  const input = useRef<HTMLInputElement>(null);
  const [isUnreadable, setUnreadable] = useState(false);
  const { error, run } = useRequest();
  const save = (picture: string | null): void => {
    setUnreadable(picture === null);
    if (picture !== null) void run(() => app.client.request({ op: 'set-picture', picture }));
  };
  return (
    <div class="picture-form">
      <Avatar name={me} />
      <button type="button" onClick={() => input.current?.click()}>
        {texts.account.choosePicture}
      </button>
      {personOf(people, me).picture !== undefined && (
        <IconButton icon="trash" label={texts.account.removePicture} onClick={() => save('')} />
      )}
      <input
        ref={input}
        type="file"
        accept="image/*"
        hidden
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0];
          if (file !== undefined) void toProfilePicture(file).then(save);
          currentTarget.value = '';
        }}
      />
      <FormMessages error={isUnreadable ? texts.account.badPicture : error} />
    </div>
  );
}

function ProfileForm(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const [loadError, setLoadError] = useState<string | null>(null);
  const [profile, setProfile] = useState<Profile | null>(null);
  const { isBusy, isDone, error, run } = useRequest();
  useEffect(() => {
    void app.client.profile().then((outcome) => {
      setLoadError(failureText(texts, outcome));
      if (outcome.kind === 'receipt') setProfile(outcome.value);
    });
  }, []);
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const displayName = fieldText(form, 'displayName') || null;
    const email = fieldText(form, 'email') || null;
    await run(() => app.client.setProfile({ displayName, email }));
  };
  return (
    <Form submit={submit}>
      <Field
        name="displayName"
        label={texts.account.displayName}
        value={profile?.displayName ?? ''}
        autocomplete="off"
      />
      <Field name="email" label={texts.account.email} value={profile?.email ?? ''} autocomplete="email" />
      <FormMessages error={error ?? loadError} done={isDone ? texts.account.saved : ''} />
      <button type="submit" class="primary" disabled={isBusy || profile === null}>
        {texts.account.save}
      </button>
    </Form>
  );
}

function PasswordForm(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const me = useSelect((state) => state.me);
  const { isBusy, isDone, error, run } = useRequest();
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const fields = new FormData(form);
    const [current, next] = [String(fields.get('current') ?? ''), String(fields.get('next') ?? '')];
    if (await run(() => app.client.changePassword(current, next))) form.reset();
  };
  return (
    <Form submit={submit}>
      {/* For password managers. */}
      <input type="text" name="user" autocomplete="username" value={me} hidden readOnly />
      <Field name="current" isSecret label={texts.account.current} autocomplete="current-password" required />
      <Field name="next" isSecret label={texts.account.next} autocomplete="new-password" required />
      <FormMessages error={error} done={isDone ? texts.account.changed : ''} />
      <button type="submit" disabled={isBusy}>
        {texts.account.change}
      </button>
    </Form>
  );
}
