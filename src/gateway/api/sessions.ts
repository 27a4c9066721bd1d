/** `/api/v1/sessions`: login and logout, with a bearer token or a cookie, and derived sessions for the tabs of a page. */
import { type Static, Type } from '@sinclair/typebox';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { CodedError } from '../../base/errors.ts';
import {
  closed,
  nullable,
  password,
  sessionName,
  sessionSecret,
  userName,
} from '../../protocol/operations/schemas.ts';
import { ConnectionContext } from '../connections/context.ts';
import { received } from '../http/answers.ts';
import { csrfTokenOf } from '../http/cookies.ts';
import { bearerOf, credentialsOf, type SessionNames } from '../http/credentials.ts';
import { describe } from '../http/operation.ts';
import type { Resources } from '../http/resources.ts';
import { nothing } from '../http/schemas.ts';
import { settled } from '../requests/replies.ts';
import { hashSecret } from '../secrets/identifiers.ts';

/** A client that chooses them can repeat the login when the answer is lost. */
const ownNames = { session: Type.Optional(sessionName), secret: Type.Optional(sessionSecret) };
const csrfToken = Type.String({
  description: 'To be sent as `X-CSRF-Token` with every change that comes with the cookie.',
});
const token = Type.String({
  description:
    'For `Authorization: Bearer`; also the session and the secret of the native protocol’s hello, with a dot between them.',
});

const loginBody = closed({
  user: userName,
  password,
  cookie: Type.Optional(
    Type.Boolean({ description: 'The session goes into an HttpOnly cookie, and not into the answer.' }),
  ),
  ...ownNames,
});
const loginAnswer = closed({
  user: Type.String(),
  session: sessionName,
  token: Type.Optional(token),
  csrfToken: Type.Optional(csrfToken),
});
const currentAnswer = closed({
  user: Type.String(),
  session: nullable(sessionName),
  via: Type.Union([Type.Literal('bearer'), Type.Literal('cookie'), Type.Literal('token')]),
  csrfToken: Type.Optional(csrfToken),
});
const deriveBody = closed(ownNames);
const deriveAnswer = closed({ user: Type.String(), session: sessionName, secret: sessionSecret, token });
const derivedParams = Type.Object({ session: sessionName });

const path = '/api/v1/sessions';

export function addSessions(scope: FastifyInstance, resources: Resources): void {
  scope.post<{ Body: Static<typeof loginBody> }>(
    path,
    describe({
      operationId: 'logIn',
      tag: 'sessions',
      summary: 'Log in.',
      description: 'Ends the session that comes with the request, if there is one.',
      open: true,
      body: loginBody,
      answers: { 201: loginAnswer },
      errors: [
        'BAD_CREDENTIALS',
        'UNKNOWN_USER',
        'LOGGED_IN_ELSEWHERE',
        'TOO_LONG',
        'CONFLICT',
        'SESSION_EXPIRED',
      ],
    }),
    async (request, reply) => logIn(resources, request, reply),
  );
  addCurrent(scope, resources);
  addDerived(scope, resources);
  addEndOfDerived(scope, resources);
}

function addCurrent(scope: FastifyInstance, resources: Resources): void {
  const { authenticator } = resources;
  scope.get(
    `${path}/current`,
    describe(
      {
        operationId: 'currentSession',
        tag: 'sessions',
        summary: 'Whose session this is.',
        answers: { 200: currentAnswer },
      },
      'read',
    ),
    async (request) => {
      const { identity, session, credentials } = authenticator.callerOf(request);
      const csrf = credentials.via === 'cookie' ? { csrfToken: csrfTokenOf(credentials.secret) } : {};
      const via = credentials.kind === 'token' ? 'token' : credentials.via;
      return { user: identity.name, session, via, ...csrf };
    },
  );

  scope.delete(
    `${path}/current`,
    describe({
      operationId: 'logOut',
      needsScopeOf: 'end-session',
      tag: 'sessions',
      summary: 'Log out, with every session that was derived from this one.',
      answers: { 204: nothing },
    }),
    async (request, reply) => {
      await resources.ask(reply, authenticator.contextOf(request), { op: 'logout' });
      authenticator.clearCookies(request, reply, authenticator.callerOf(request).credentials);
      return reply.code(204).send();
    },
  );
}

function addDerived(scope: FastifyInstance, resources: Resources): void {
  const { authenticator, service } = resources;
  scope.post<{ Body: Static<typeof deriveBody> }>(
    `${path}/derived`,
    describe({
      operationId: 'deriveSession',
      needsScopeOf: 'derive-session',
      tag: 'sessions',
      summary: 'A session of its own for a tab, which ends with this one.',
      description:
        'For the native protocol at `/ws`, which takes no cookie. The least recently used of 32 goes first. What was derived derives nothing.',
      body: deriveBody,
      answers: { 201: deriveAnswer },
      errors: ['CONFLICT'],
    }),
    async (request, reply) => {
      const own = credentialsFrom(request.body, resources);
      const { identity } = authenticator.callerOf(request);
      const command = {
        kind: 'derive-session',
        session: own.session,
        secretHash: hashSecret(own.secret),
      } as const;
      const answer = settled(await service.propose(authenticator.contextOf(request), command));
      if (answer.kind !== 'applied') throw received(answer);
      refreshCookie(resources, request, reply);
      return reply.code(201).send({ user: identity.name, ...own, token: bearerOf(own) });
    },
  );
}

function addEndOfDerived(scope: FastifyInstance, { authenticator, service, view }: Resources): void {
  scope.delete<{ Params: Static<typeof derivedParams> }>(
    `${path}/derived/:session`,
    describe({
      operationId: 'endDerivedSession',
      needsScopeOf: 'derive-session',
      tag: 'sessions',
      summary: 'End a session that was derived from this one.',
      description:
        'For any other session, and for one that has ended, nothing happens and the answer is the same.',
      params: derivedParams,
      answers: { 204: nothing },
    }),
    async (request, reply) => {
      const { session: own, identity } = authenticator.callerOf(request);
      const { session } = request.params;
      if (own !== null && view.session(session)?.parent === own) {
        const context = new ConnectionContext(session, request.ip, { key: null });
        context.identity = identity;
        const answer = settled(await service.propose(context, { kind: 'logout' }));
        // A concurrent request may have ended it.
        if (answer.kind !== 'applied' && view.session(session) !== undefined) throw received(answer);
      }
      return reply.code(204).send();
    },
  );
}

async function logIn(
  resources: Resources,
  request: FastifyRequest<{ Body: Static<typeof loginBody> }>,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { authenticator } = resources;
  const { user, password: typed, cookie = false } = request.body;
  const own = credentialsFrom(request.body, resources);
  const [first] = credentialsOf(request.headers, authenticator.cookies);
  const shown = authenticator.callerOrNull(request)?.credentials ?? first;
  const previous = shown?.kind !== 'session' ? {} : { previous: shown.session, previousSecret: shown.secret };
  const context = new ConnectionContext(own.session, request.ip);
  const numbering = { session: own.session, secretHash: hashSecret(own.secret), sequence: 1, lowest: 1 };
  const answer = await resources.ask(
    reply,
    context,
    { op: 'login', user, password: typed, ...previous },
    numbering,
  );
  const about = { user: answer.user, session: own.session };
  void reply.code(201);
  if (!cookie) return reply.send({ ...about, token: bearerOf(own) });
  return reply
    .header('set-cookie', authenticator.cookies.set(bearerOf(own), isSecurePage(request)))
    .send({ ...about, csrfToken: csrfTokenOf(own.secret) });
}

function credentialsFrom(
  { session, secret }: Partial<SessionNames>,
  { secureBytes }: Resources,
): SessionNames {
  if (session !== undefined && secret !== undefined) return { session, secret };
  if (session !== undefined || secret !== undefined) {
    throw new CodedError('BAD_REQUEST', '`session` and `secret` come together, or neither does.');
  }
  const hex = (count: number): string => Buffer.from(secureBytes(count)).toString('hex');
  return { session: hex(16), secret: hex(32) };
}

/** Extends the cookie of a page that is in use. */
function refreshCookie({ authenticator }: Resources, request: FastifyRequest, reply: FastifyReply): void {
  const { credentials } = authenticator.callerOf(request);
  if (credentials.via === 'cookie')
    void reply.header('set-cookie', authenticator.cookies.set(bearerOf(credentials), isSecurePage(request)));
}

/** By `Origin`: behind a proxy that ends TLS this port sees plain HTTP. */
function isSecurePage({ headers }: FastifyRequest): boolean {
  return headers.origin?.startsWith('https:') === true;
}
