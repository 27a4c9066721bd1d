/** The browser's login over HTTP: a cookie that scripts cannot read, from which each tab derives its own session. */

import type { BrowserLogin, LoginResult, SignInProvider } from '../session/ports.ts';
import { type Answer, askApi, type JsonObject, toRecord } from './api.ts';
import { browserSecrets } from './ports.ts';
import { openKeyValueStore } from './storage.ts';
import { TabSessions } from './tab-sessions.ts';

export const tabSessions = new TabSessions(openKeyValueStore(() => localStorage));

export const browserLogin: BrowserLogin = {
  async register(user, password, extras) {
    const account = { user, password, ...extras };
    const first = await ask('POST', '/accounts', account);
    const existing = await existingLoginIfDenied(first);
    const answer = existing === null ? first : await ask('POST', '/accounts', account, existing.csrfToken);
    return answer.kind === 'fine' ? this.logIn(user, password) : answer;
  },

  async logIn(user, password) {
    const first = await ask('POST', '/sessions', { user, password, cookie: true });
    const existing = await existingLoginIfDenied(first);
    const answer = existing === null ? first : await reuseOrReplaceLogin(existing, user, password);
    return answer.kind === 'fine' ? derive(answer.body) : answer;
  },

  async resume() {
    const answer = await ask('GET', '/sessions/current');
    return answer.kind === 'fine' ? derive(answer.body) : answer;
  },

  async logOut() {
    tabSessions.forgetAll();
    const current = await ask('GET', '/sessions/current');
    if (current.kind !== 'fine') return current.kind === 'logged-out' ? 'logged-out' : 'unreachable';
    const answer = await ask('DELETE', '/sessions/current', undefined, current.body.csrfToken);
    return answer.kind === 'fine' ? 'ended' : 'unreachable';
  },

  async providers() {
    const answer = await ask('GET', '/sign-in');
    if (answer.kind !== 'fine') return null;
    const listed = answer.body.providers;
    return Array.isArray(listed) ? listed.filter(isProvider) : [];
  },
};

function isProvider(value: unknown): value is SignInProvider {
  const { id, name } = toRecord(value);
  return typeof id === 'string' && typeof name === 'string';
}

/** The browser may have a login although this tab shows the form. A request without that login's CSRF token is then denied. */
async function existingLoginIfDenied(answer: Answer): Promise<JsonObject | null> {
  if (answer.kind !== 'refused' || answer.code !== 'DENIED') return null;
  const current = await ask('GET', '/sessions/current');
  return current.kind === 'fine' ? current.body : null;
}

/** Replacing the existing login ends the sessions of the other tabs. So for the same user, only the password is checked. */
async function reuseOrReplaceLogin(existing: JsonObject, user: string, password: string): Promise<Answer> {
  const trial = await askApi({ method: 'POST', path: '/sessions', body: { user, password } });
  if (trial.kind !== 'fine') return trial;
  const proof = { authorization: `Bearer ${trial.body.token}` };
  await askApi({ method: 'DELETE', path: '/sessions/current', proof });
  if (trial.body.user === existing.user) return { kind: 'fine', body: existing };
  return ask('POST', '/sessions', { user, password, cookie: true }, existing.csrfToken);
}

/** The tab chooses id and secret, which makes the request idempotent. */
async function derive({ csrfToken }: JsonObject): Promise<LoginResult> {
  const names = { session: browserSecrets.hex(16), secret: browserSecrets.hex(32) };
  const answer = await ask('POST', '/sessions/derived', names, csrfToken);
  if (answer.kind !== 'fine') return answer;
  void tabSessions.endAbandoned(async (id) => {
    return (await ask('DELETE', `/sessions/derived/${id}`, undefined, csrfToken)).kind === 'fine';
  });
  const session = { id: names.session, secret: names.secret };
  return { kind: 'logged-in', user: String(answer.body.user), session };
}

function ask(method: string, path: string, body?: object, csrfToken?: unknown): Promise<Answer> {
  const proof = typeof csrfToken === 'string' ? { 'x-csrf-token': csrfToken } : {};
  return askApi({ method, path, body, proof, hasCookie: true });
}
