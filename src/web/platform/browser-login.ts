/** The browser's login over HTTP: a cookie that scripts cannot read, from which each tab derives its own session. Also the requests that use the cookie. */

import { type ErrorCode, errorTable } from '../../base/errors.ts';
import type { Success } from '../../protocol/operations.ts';
import type { BrowserLogin, LoginResult, SignInProvider } from '../session/ports.ts';
import { browserSecrets } from './ports.ts';
import { openKeyValueStore } from './storage.ts';
import { TabSessions } from './tab-sessions.ts';

const root = '/api/v1';
/** Timeouts. A login takes longer because of its password hash, a preview because of another server. */
const changeMs = 15_000;
const readMs = 5_000;

type JsonObject = Readonly<Record<string, unknown>>;

type Answer =
  | { readonly kind: 'fine'; readonly body: JsonObject }
  | Exclude<LoginResult, { readonly kind: 'logged-in' }>;

type PreviewAnswer = Omit<Extract<Success, { readonly op: 'preview' }>, 'op'>;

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
    const listed = answer.kind === 'fine' ? answer.body.providers : null;
    return Array.isArray(listed) ? listed.filter(isProvider) : [];
  },
};

/** The code of an invitation for `uses` new accounts, valid for a week. Only administrators get one. */
export async function createInvitation(
  uses: number,
): Promise<{ readonly code: string } | { readonly error: ErrorCode }> {
  const current = await ask('GET', '/sessions/current');
  const answer =
    current.kind === 'fine' ? await ask('POST', '/invitations', { uses }, current.body.csrfToken) : current;
  if (answer.kind === 'fine') return { code: String(answer.body.code) };
  return { error: answer.kind === 'refused' ? answer.code : 'UNAVAILABLE' };
}

/** Over HTTP, because the socket leaves out larger images. Null: no answer. */
export async function fetchPreview(url: string): Promise<PreviewAnswer | 'off' | null> {
  const answer = await ask('GET', `/preview?${new URLSearchParams({ url })}`);
  if (answer.kind === 'refused' && answer.code === 'NOT_IMPLEMENTED') return 'off';
  return answer.kind === 'fine' ? (answer.body as PreviewAnswer) : null;
}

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
  const trial = await send('POST', '/sessions', { user, password }, {}, 'omit');
  if (trial.kind !== 'fine') return trial;
  await send(
    'DELETE',
    '/sessions/current',
    undefined,
    { authorization: `Bearer ${trial.body.token}` },
    'omit',
  );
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
  return send(method, path, body, proof, 'same-origin');
}

async function send(
  method: string,
  path: string,
  body: object | undefined,
  proof: Readonly<Record<string, string>>,
  credentials: RequestCredentials,
): Promise<Answer> {
  const type = body === undefined ? {} : { 'content-type': 'application/json' };
  try {
    const answer = await fetch(`${root}${path}`, {
      method,
      headers: { accept: 'application/json', ...proof, ...type },
      body: body === undefined ? null : JSON.stringify(body),
      credentials,
      redirect: 'error',
      signal: AbortSignal.timeout(method === 'GET' && !path.startsWith('/preview') ? readMs : changeMs),
    });
    const content = answer.status === 204 ? {} : toRecord(await answer.json());
    return answer.ok ? { kind: 'fine', body: content } : refusalIn(answer.status, content);
  } catch {
    // No connection, an incomplete response, or no JSON: the node is not usable.
    return { kind: 'unreachable' };
  }
}

function refusalIn(status: number, { code, detail }: JsonObject): Answer {
  if (!isErrorCode(code)) return status === 401 ? { kind: 'logged-out' } : { kind: 'unreachable' };
  if (code === 'AUTH_REQUIRED' || code === 'SESSION_EXPIRED') return { kind: 'logged-out' };
  return { kind: 'refused', code, text: typeof detail === 'string' ? detail : errorTable[code].text };
}

function toRecord(value: unknown): JsonObject {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === 'string' && Object.hasOwn(errorTable, value);
}
