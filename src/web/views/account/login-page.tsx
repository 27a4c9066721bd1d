/** Login and registration. */

import type { JSX, RefObject, TargetedSubmitEvent } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { lobbyAddress } from '../../model/conversations.ts';
import { proposeUserName } from '../../model/directory.ts';
import type { LoginLink } from '../../model/route.ts';
import { addressFor, invitationCodeIn } from '../../model/route.ts';
import { hasKeyboard } from '../../platform/screen.ts';
import { useApp, useSelect, useTexts } from '../context.ts';
import { Field } from '../controls/form.tsx';
import { Emblem } from '../controls/icons.tsx';
import { useRequest } from '../controls/use-request.ts';
import { ResetForm } from './reset-form.tsx';
import { SignInLinks } from './sign-in-links.tsx';

type Mode = 'log-in' | 'register';

/** `link`: what the link that opened the page asks for. */
export function LoginPage({ link }: { readonly link: LoginLink | null }): JSX.Element {
  const texts = useTexts();
  const invitation = link?.kind === 'invitation' ? link.code : '';
  const [mode, setMode] = useState<Mode>(invitation === '' ? 'log-in' : 'register');
  const reason = useSelect((state) => state.loginReason);
  const isReset = link?.kind === 'reset';
  return (
    <main class="login">
      <div class="login-card">
        <Emblem />
        <h1>{texts.login.title}</h1>
        <p class="lead">{isReset ? texts.login.resetLead : texts.login.lead}</p>
        {reason === 'session-lost' && <p class="notice">{texts.login.sessionLost}</p>}
        {invitation !== '' && <p class="notice">{texts.login.invited}</p>}
        {link?.kind === 'sign-in-failed' && (
          <p class="notice" role="alert">
            {texts.login.signInFailed[link.reason]}
          </p>
        )}
        {isReset ? (
          <ResetForm code={link.code} />
        ) : (
          <>
            <LoginForm key={mode} mode={mode} invitation={invitation} />
            <SignInLinks />
          </>
        )}
        {isReset ? (
          // The user may still be logged in, which only a new start of the page finds out.
          <button type="button" class="link-button" onClick={() => location.reload()}>
            {texts.login.keepPassword}
          </button>
        ) : (
          <button
            type="button"
            class="link-button"
            onClick={() => setMode(mode === 'log-in' ? 'register' : 'log-in')}
          >
            {mode === 'log-in' ? texts.login.register : texts.login.logIn}
          </button>
        )}
      </div>
    </main>
  );
}

function LoginForm({ mode, invitation }: { readonly mode: Mode; readonly invitation: string }) {
  const app = useApp();
  const texts = useTexts();
  const { isBusy, error, run } = useRequest();
  const first = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (hasKeyboard()) first.current?.focus();
  }, []);

  const submit = async (event: TargetedSubmitEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const text = (name: string): string => String(fields.get(name) ?? '').trim();
    const password = String(fields.get('password') ?? '');
    const [code, displayName] = [invitationCodeIn(text('invitation')), text('displayName')];
    const extras = {
      ...(code === '' ? {} : { invitation: code }),
      ...(displayName === '' ? {} : { displayName }),
    };
    const isIn = await run(() =>
      mode === 'log-in' ? app.login(text('user'), password) : app.register(text('user'), password, extras),
    );
    // Also a phone, which otherwise begins with the list.
    if (isIn && mode === 'register' && location.hash === '') location.replace(addressFor(lobbyAddress));
    if (!isIn) selectRejectedField(form, mode === 'log-in' ? 'password' : 'user', fields);
  };

  return (
    <form class="form" onSubmit={(event) => void submit(event)} aria-busy={isBusy}>
      <LoginFields mode={mode} invitation={invitation} first={first} />
      <p class="error" role="alert">
        {error}
      </p>
      <button type="submit" class="primary" disabled={isBusy}>
        {isBusy ? texts.login.working : mode === 'log-in' ? texts.login.logIn : texts.login.register}
      </button>
    </form>
  );
}

/** Selects the rejected field, unless the user has changed it already. */
function selectRejectedField(form: HTMLFormElement, name: string, sent: FormData): void {
  const field = form.querySelector<HTMLInputElement>(`[name=${name}]`);
  if (field === null || field.value !== sent.get(name)) return;
  field.focus();
  field.select();
}

function LoginFields(props: {
  readonly mode: Mode;
  readonly invitation: string;
  readonly first: RefObject<HTMLInputElement | null>;
}): JSX.Element {
  const { mode, invitation, first } = props;
  const texts = useTexts();
  const user = useRef<HTMLInputElement>(null);
  const proposed = useRef('');
  /** Until the user changes the proposal. */
  const propose = (fullName: string): void => {
    if (user.current?.value !== proposed.current) return;
    proposed.current = proposeUserName(fullName);
    user.current.value = proposed.current;
  };
  return (
    <>
      {mode === 'register' && (
        <Field
          name="displayName"
          label={texts.login.fullName}
          autocomplete="name"
          inputRef={first}
          onInput={(event) => propose(event.currentTarget.value)}
        />
      )}
      <Field
        name="user"
        label={mode === 'log-in' ? texts.login.userOrEmail : texts.login.user}
        hint={mode === 'register' ? texts.login.nameHint : undefined}
        autocomplete="username"
        required
        inputRef={mode === 'register' ? user : first}
      />
      <Field
        name="password"
        isSecret
        label={texts.login.password}
        autocomplete={mode === 'log-in' ? 'current-password' : 'new-password'}
        required
      />
      {mode === 'register' && (
        <Field
          name="invitation"
          label={texts.login.invitation}
          hint={texts.login.invitationHint}
          value={invitation}
          autocomplete="off"
        />
      )}
    </>
  );
}
