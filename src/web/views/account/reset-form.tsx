/** Sets a new password with the code of a reset link. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useApp, useTexts } from '../context.ts';
import { Field, Form } from '../controls/form.tsx';
import { useRequest } from '../controls/use-request.ts';

export function ResetForm({ code }: { readonly code: string }): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const { isBusy, error, run } = useRequest();
  const [isShown, setShown] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => field.current?.focus(), []);
  const submit = async (): Promise<void> => {
    const password = field.current?.value ?? '';
    if (!(await run(() => app.resetPassword(code, password)))) field.current?.select();
  };
  return (
    <Form submit={submit}>
      <Field
        name="password"
        isSecret={!isShown}
        label={texts.login.newPassword}
        autocomplete="new-password"
        required
        inputRef={field}
      />
      <label class="check">
        <input type="checkbox" checked={isShown} onChange={() => setShown(!isShown)} />
        {texts.login.showPassword}
      </label>
      <p class="error" role="alert">
        {error}
      </p>
      <button type="submit" class="primary" disabled={isBusy}>
        {isBusy ? texts.login.working : texts.login.setPassword}
      </button>
    </Form>
  );
}
