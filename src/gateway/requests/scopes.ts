/**
 * Checks the scopes of access tokens: in `Service` for every request, and in the HTTP gateway for routes that are not one request. A login
 * with a password has all scopes.
 */
import type { ChatView, SessionView } from '../../chat/vocabulary/view.ts';
import type { RequiredScope } from '../../protocol/operations/operation.ts';
import { type ClientRequest, changeOperations, readOperations } from '../../protocol/operations.ts';
import type { Identity } from '../connections/context.ts';
import { type Rejection, rejection } from './replies.ts';

/** Routes that are not one request of the service. */
export type GuardedRoute =
  'events' | 'upload' | 'download' | 'derive-session' | 'end-session' | 'mark-read' | 'invite' | 'administer';

const routeScopes: { readonly [Name in GuardedRoute]: RequiredScope } = {
  'derive-session': 'login',
  'end-session': 'login',
  invite: 'admin',
  administer: 'admin',
  'mark-read': 'read',
  upload: 'files',
  download: 'read',
  events: 'read',
};

const needs = new Map<string, RequiredScope>([
  ...Object.entries({ ...changeOperations, ...readOperations }).map(
    ([op, { scope }]) => [op, scope] as const,
  ),
  ...Object.entries(routeScopes),
]);

/** Null unless the identity is an access token without the required scope. */
export function scopeFault(
  identity: Identity | null,
  what: ClientRequest['op'] | GuardedRoute,
): Rejection | null {
  const token = identity?.token;
  if (token === undefined) return null;
  const need = needs.get(what) ?? 'login';
  if (need === 'any' || (need !== 'login' && token.scopes.includes(need))) return null;
  const text = need === 'login' ? 'This needs a login, not a token.' : `This needs the scope ${need}.`;
  return rejection('SCOPE_MISSING', text);
}

/** Null: nobody is logged in, or the token that opened the session was revoked. */
export function identityOf(view: ChatView, session: SessionView): Identity | null {
  const account = session.account === null ? undefined : view.accountById(session.account);
  if (account === undefined) return null;
  const known = { account: account.id, name: account.name };
  if (session.token === null) return known;
  const token = view.token(session.token);
  return token === undefined ? null : { ...known, token };
}
