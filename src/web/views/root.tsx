/** Root component: the login page or the chat. */

import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { deletedAccountName } from '../../protocol/requests.ts';
import { countUnread } from '../model/attention.ts';
import { displayNameOf } from '../model/directory.ts';
import { createFormats, type Formats } from '../model/format.ts';
import type { LoginLink } from '../model/route.ts';
import { Media } from '../platform/media.ts';
import type { App } from '../session/app.ts';
import { catalogues, selectLanguage } from '../texts/texts.ts';
import { LoginPage } from './account/login-page.tsx';
import { AttachmentScope } from './composer/attachments.tsx';
import { AppContext, useSelectFrom } from './context.ts';
import { Shell } from './shell.tsx';

/** Interval at which the date is checked. */
const dateCheckMs = 10_000;

/** `link`: the link that opened the page, if it leads to the login page. */
export function Root({ app, link }: { readonly app: App; readonly link: LoginLink | null }): JSX.Element {
  const language = useSelectFrom(app, (state) => state.settings.language);
  const theme = useSelectFrom(app, (state) => state.settings.theme);
  const phase = useSelectFrom(app, (state) => state.phase);
  const isUnreachable = useSelectFrom(app, ({ failover }) => failover?.kind === 'unreachable');
  const unread = useSelectFrom(app, countUnread);
  const people = useSelectFrom(app, (state) => state.people);
  const media = useMemo(() => new Media(app), [app]);
  const [unusedLink, setUnusedLink] = useState(link);
  const texts = catalogues[selectLanguage(language, navigator.languages)];
  const formats = useMemo(() => createFormats(localeFor(texts.code)), [texts]);
  const todayMs = useToday(formats);
  const context = useMemo(() => {
    const nameOf = (user: string): string => {
      if (user === deletedAccountName) return texts.list.deletedAccount;
      app.lookUp(user);
      return displayNameOf(people, user);
    };
    return { app, texts, formats, todayMs, media, people, nameOf };
  }, [app, texts, formats, todayMs, media, people]);
  useEffect(() => {
    document.documentElement.lang = texts.code;
    document.documentElement.dataset.theme = theme;
  }, [texts, theme]);
  useEffect(() => {
    if (phase === 'chat') setUnusedLink(null);
  }, [phase]);
  useEffect(() => {
    document.title = unread > 0 ? `(${unread}) Conclave` : 'Conclave';
    // Refused unless the page is installed as an app.
    if ('setAppBadge' in navigator) navigator.setAppBadge(unread).catch(() => undefined);
  }, [unread]);
  return (
    <AppContext.Provider value={context}>
      {phase === 'starting' && (
        <main class="login">
          <p class="hint" role="status">
            {isUnreachable ? texts.failover.unreachable : texts.login.starting}
          </p>
        </main>
      )}
      {phase === 'login' && <LoginPage link={unusedLink} />}
      {phase === 'chat' && (
        <AttachmentScope>
          <Shell />
        </AttachmentScope>
      )}
    </AppContext.Provider>
  );
}

/** The user's regional variant of the language, for date formats. */
function localeFor(code: string): string {
  return navigator.languages.find((language) => language.toLowerCase().startsWith(code)) ?? code;
}

/** A time within the current day. Checked periodically, because timers stop while a device sleeps. */
function useToday({ dayNumber }: Formats): number {
  const [todayMs, setToday] = useState(Date.now());
  useEffect(() => {
    const check = (): void => {
      const nowMs = Date.now();
      setToday((knownMs) => (dayNumber(knownMs) === dayNumber(nowMs) ? knownMs : nowMs));
    };
    const timer = setInterval(check, dateCheckMs);
    document.addEventListener('visibilitychange', check);
    return () => {
      clearInterval(timer);
      document.removeEventListener('visibilitychange', check);
    };
  }, [dayNumber]);
  return todayMs;
}
