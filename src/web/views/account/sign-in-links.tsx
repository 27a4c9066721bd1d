/** Links to the accounts of a company, if the cluster accepts them. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { saveFragment } from '../../platform/sign-in-return.ts';
import type { SignInProvider } from '../../session/ports.ts';
import { useApp, useTexts } from '../context.ts';

export function SignInLinks(): JSX.Element | null {
  const app = useApp();
  const texts = useTexts();
  const [providers, setProviders] = useState<readonly SignInProvider[]>([]);
  useEffect(() => {
    let isShown = true;
    void app.signInProviders(() => isShown).then(setProviders);
    return () => {
      isShown = false;
    };
  }, []);
  if (providers.length === 0) return null;
  return (
    <div class="sign-in">
      <p class="hint">{texts.login.or}</p>
      {providers.map(({ id, name }) => (
        <a key={id} class="button" href={`/api/v1/sign-in/${encodeURIComponent(id)}`} onClick={saveFragment}>
          {texts.login.continueWith(name)}
        </a>
      ))}
    </div>
  );
}
