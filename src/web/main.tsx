/** Entry point of the chat page. */
import { browserPush } from './platform/push.ts';
import './styles/page.css';
import { render } from 'preact';
import { seededRandom } from '../base/prng.ts';
import { systemClock } from '../base/system-clock.ts';
import { loginLinkIn } from './model/route.ts';
import { ownAddress, parseSeeds } from './model/seeds.ts';
import { browserLogin, tabSessions } from './platform/browser-login.ts';
import { createDialer } from './platform/dialer.ts';
import { browserNotifications } from './platform/notifications.ts';
import { browserDigest, browserSecrets, createHttpCaller } from './platform/ports.ts';
import { registerServiceWorker } from './platform/service-worker-registration.ts';
import { restoreFragment } from './platform/sign-in-return.ts';
import { openKeyValueStore } from './platform/storage.ts';
import { App } from './session/app.ts';
import { Root } from './views/root.tsx';

const isSecure = location.protocol === 'https:';
/** Hidden pages get no animation frames, but their title must stay up to date. */
const maxFrameMs = 200;
/** The first screen has the network to itself for so long. */
const laterMs = 2_000;

/** Runs the action before the next frame, or after a short time if there is none. */
function beforeNextFrame(action: () => void): void {
  let isDone = false;
  const once = (): void => {
    if (isDone) return;
    isDone = true;
    action();
  };
  requestAnimationFrame(once);
  setTimeout(once, maxFrameMs);
}

function readMeta(name: string): string {
  return document.querySelector<HTMLMetaElement>(`meta[name=${name}]`)?.content ?? '';
}

const isProxy = readMeta('conclave-proxies').split(' ').includes(location.origin);
const link = loginLinkIn(location.hash);
// Keep codes out of the browser's history.
if (link !== null) history.replaceState(null, '', location.pathname);
restoreFragment();
// The user opened such a link in this tab: browsers do not load the page again for it.
window.addEventListener('hashchange', () => {
  if (loginLinkIn(location.hash) !== null) location.reload();
});

const app = App.open(
  {
    nodes: parseSeeds({ ...ownAddress(location), isProxy }, readMeta('conclave-nodes')),
    clock: systemClock,
    random: seededRandom(Number.parseInt(browserSecrets.hex(6), 16)),
    dialer: createDialer(isSecure),
    secrets: browserSecrets,
    digest: browserDigest,
    files: { http: createHttpCaller(isSecure), digest: browserDigest },
    browserLogin,
    tab: openKeyValueStore(() => sessionStorage),
    browser: openKeyValueStore(() => localStorage),
    claim: (session) => tabSessions.claim(session),
    notifications: browserNotifications,
    push: browserPush,
  },
  { schedule: beforeNextFrame, startsAtLogin: link?.kind === 'reset' },
);

window.addEventListener('storage', () => app.settings.reload());

// Unconfirmed messages survive a reload, but not a closed tab. Other changes survive neither.
window.addEventListener('beforeunload', (event) => {
  if (!app.isIdle) event.preventDefault();
});

const root = document.getElementById('root');
if (root !== null) render(<Root app={app} link={link} />, root);
void registerServiceWorker();

// Emoji and the colours of code: when somebody needs them, the page's node may be down, or have another version.
const later = document.querySelector<HTMLTemplateElement>('#later');
if (later !== null) setTimeout(() => document.head.append(later.content), laterMs);
