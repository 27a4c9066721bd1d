/** Login of an administrator. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Field, Form } from '../views/controls/form.tsx';
import type { Catalogue } from './texts/en.ts';

interface Props {
  readonly texts: Catalogue;
  readonly isDenied: boolean;
  /** Returns the error message, or null. */
  readonly logIn: (user: string, password: string) => Promise<string | null>;
}

export function LoginForm({ texts: { login }, isDenied, logIn }: Props): JSX.Element {
  const [error, setError] = useState<string | null>(null);
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const fields = new FormData(form);
    setError(await logIn(String(fields.get('user')), String(fields.get('password'))));
  };
  return (
    <section class="login panel">
      <h2>{login.lead}</h2>
      <Form submit={submit}>
        <Field name="user" label={login.user} autocomplete="username" required />
        <Field name="password" isSecret label={login.password} autocomplete="current-password" required />
        <p class="outcome" role="alert">
          {error ?? (isDenied ? login.denied : '')}
        </p>
        <button type="submit" class="primary">
          {login.logIn}
        </button>
        <a href="/">{login.orChat}</a>
      </Form>
    </section>
  );
}
