/** A sign-in at an identity provider returns to `/`. The tab keeps the fragment meanwhile, since the code of a group link is a secret. */
import { openKeyValueStore } from './storage.ts';

const key = 'sign-in-return';

export function saveFragment(): void {
  openKeyValueStore(() => sessionStorage).set(key, location.hash || null);
}

/** Once, and only if the page was not opened with another fragment. */
export function restoreFragment(): void {
  const tab = openKeyValueStore(() => sessionStorage);
  const saved = tab.get(key);
  tab.set(key, null);
  if (saved !== null && location.hash === '') history.replaceState(null, '', saved);
}
