/** The HTTP port: the native protocol at `/ws`, the slash dialect at `/slash`, web pages, and endpoints for operators. */

import type { Socket } from 'node:net';
import websocket from '@fastify/websocket';
import {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  fastify,
} from 'fastify';
import type { WebSocket } from 'ws';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import type { EngineStatus } from '../replication/ports/engine.ts';
import type { Material } from '../tls/material.ts';
import type { MaterialSource } from '../tls/transport-security.ts';
import type { Admission } from './connections/address-limits.ts';
import type { Counters } from './connections/counters.ts';
import { paceRequestBodies } from './connections/paced-body.ts';
import { PacedWebSocket } from './connections/paced-web-socket.ts';
import { type Refusals, refusalText } from './connections/refusals.ts';
import { guardHandshakes, serverOptions } from './connections/secure-server.ts';
import { TrustedProxies } from './connections/trusted-proxies.ts';
import { asksForWebSocket, separateWebSockets } from './connections/upgrade-requests.ts';
import { showsPageCookie } from './http/cookies.ts';
import { HttpConnections } from './http/http-connections.ts';
import { queuePipelinedRequests } from './http/pipelined-requests.ts';
import { sendProblem } from './http/problems.ts';
import { logRequests, requestIdOf } from './http/request-log.ts';
import { acceptCarelessContentTypes, readStrictJson, requireUnicodeQueries } from './http/request-text.ts';
import { addPages } from './http/web-pages.ts';
import { type NativeSocket, webSocketBounds } from './native/native-socket.ts';
import { WireSocket } from './native/wire-socket.ts';
import { addBackupRoutes, type BackupRoutesOptions } from './operations/backup-routes.ts';
import { addCheckupRoute, type CheckupOptions } from './operations/checkup.ts';
import { requireToken } from './operations/operations-token.ts';
import { addOperatorRoutes, type OperatorAuthenticator } from './operations/operator-authenticator.ts';
import { addSharedOperations, type SharedOperations } from './operations/shared-operations.ts';
import { addTransferRoutes, type TransferRoutesOptions } from './transfer/transfer-routes.ts';

export interface HttpOptions {
  readonly status: () => EngineStatus;
  readonly metrics: { readonly contentType: string; text(): Promise<string> };
  readonly counters: Counters;
  readonly logger: Logger;
  /** Null: plain text. */
  readonly tls: MaterialSource<Material> | null;
  /** Limit of connections from one address, not counting WebSockets; 0 disables it. */
  readonly connectionsPerAddress: number;
  /** Absent: `X-Forwarded-For` is ignored. */
  readonly proxies?: TrustedProxies;
  readonly refusals?: Pick<Refusals, 'note'>;
  /** WebSockets from pages of other origins are refused. */
  readonly origins: () => readonly string[];
  readonly proxyOrigins?: readonly string[];
  /** Reply to `/` for clients that are not browsers. */
  readonly greeting: string;
  /** Directory of the web pages. Default: where `npm install` builds them. */
  readonly root?: string;
  /** The slash dialect at `/slash`. */
  readonly onSlash: (socket: WebSocket, stream: Socket, address: string, admission: Admission) => void;
  readonly onSocket: (socket: NativeSocket, address: string, admission: Admission) => void;
  /** Called before the upgrade of a WebSocket. */
  readonly admit: (address: string) => Admission;
  /** Required by `/metrics` and `/cluster`; null: they are open, as on loopback. */
  readonly operationsToken: string | null;
  /** Null: no operator is accepted. */
  readonly operators: OperatorServices | null;
}

export interface OperatorServices extends SharedOperations {
  readonly authenticator: OperatorAuthenticator;
  readonly transfer: TransferRoutesOptions;
  readonly backup: BackupRoutesOptions | null;
  readonly checkup: CheckupOptions | null;
}

/** Time limit for a whole request. */
const requestMs = 60_000;
/** Time limit for the headers of a request. */
const headMs = 10_000;
/** Time limit for the next request on a connection. */
const keepAliveMs = 15_000;
/** How often Node checks the time limits. */
const checkMs = 5_000;
/** WebSocket close code. */
const tryAgainLater = 1013;

export function buildHttp(options: HttpOptions): FastifyInstance {
  const { app, connections } = createApp(options);
  logRequests(app, options.logger);
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500)
      options.logger.error({ request: request.id, cause: error.message }, 'an HTTP request failed');
    void reply.code(status).send({ code: status >= 500 ? 'INTERNAL' : 'BAD_REQUEST' });
  });
  app.setNotFoundHandler((_request, reply) =>
    reply.code(404).send({ code: 'BAD_REQUEST', text: 'There is no such address.' }),
  );
  acceptCarelessContentTypes(app);
  readStrictJson(app);
  requireUnicodeQueries(app);
  const pages = addPages(app, options);
  app.get('/cluster/ui', (_request, reply) => pages.send(reply, 'cluster'));
  addOperations(app, options);
  if (options.operators !== null) addOperators(app, options.operators, options.logger);
  app.addHook('preClose', async () => connections.end());
  const server = separateWebSockets(app.server);
  const onSocketError = (error: Error): void => {
    // An oversized frame, invalid UTF-8 or a broken connection. `ws` closes the connection with the right code.
    options.counters.badFrames += 1;
    options.logger.debug({ cause: error.message }, 'a native connection broke');
  };
  void app.register(websocket, {
    // The plugin's types also expect the module's exports on the class.
    options: { ...webSocketBounds, WebSocket: PacedWebSocket as never, server },
    // Sessions have already closed; this does not wait for the closing handshake of the rest.
    preClose(done) {
      for (const client of this.websocketServer.clients) client.terminate();
      this.websocketServer.close(() => done());
    },
    errorHandler: onSocketError,
  });
  void app.register(async (scope) => {
    const admissions: Admissions = new WeakMap();
    const responses = new WeakMap<FastifyRequest['raw'], FastifyReply['raw']>();
    scope.addHook('preHandler', async (request, reply) => void responses.set(request.raw, reply.raw));
    const onRequest = [refuseForeignOrigins(options), admitConnection(options, admissions)];
    scope.get('/ws', { websocket: true, onRequest }, (socket, request) => {
      // The plugin's listener and the response would keep the whole request in memory for as long as the connection.
      socket.removeAllListeners('error').on('error', onSocketError);
      responses.get(request.raw)?.detachSocket(request.raw.socket);
      const admission = admissions.get(request.raw);
      connections.leave(request.raw.socket);
      const wantsFaults = 'faults' in Object(request.query);
      if (admission === undefined) socket.terminate();
      else options.onSocket(new WireSocket(socket, request.raw.socket, wantsFaults), request.ip, admission);
    });
    scope.get('/slash', { websocket: true, onRequest }, (socket, request) => {
      const admission = admissions.get(request.raw);
      connections.leave(request.raw.socket);
      // The line dialects cannot resume a session.
      const limit = admission?.continueWithoutLogin() ?? null;
      if (admission === undefined) socket.terminate();
      else if (limit === null) options.onSlash(socket, request.raw.socket, request.ip, admission);
      else socket.close(tryAgainLater, refusalText(limit));
    });
  });
  return app;
}

function createApp({ tls, counters, connectionsPerAddress, refusals, ...options }: HttpOptions): {
  readonly app: FastifyInstance;
  readonly connections: HttpConnections;
} {
  const proxies = options.proxies ?? new TrustedProxies([]);
  const times = { requestTimeout: requestMs, keepAliveTimeout: keepAliveMs } as const;
  const base = {
    logger: false,
    genReqId: requestIdOf,
    forceCloseConnections: true,
    bodyLimit: limits.frameBytes,
    trustProxy: (address: string) => proxies.trusts(address),
    // These errors precede routing, so that no route's error handler sees them.
    frameworkErrors: ({ statusCode = 400 }: FastifyError, _request: FastifyRequest, reply: FastifyReply) => {
      void sendProblem(reply, 'BAD_REQUEST', 'The address is malformed or too long.', statusCode);
    },
    ...times,
  } as const;
  const heads = { headersTimeout: headMs, connectionsCheckingInterval: checkMs } as const;
  const bounds = { total: limits.httpConnections, perAddress: connectionsPerAddress };
  const guards = { counters, proxies, refusals: refusals ?? null };
  const create = (): FastifyInstance => {
    if (tls === null) return fastify({ ...base, http: heads });
    const secure = fastify({ ...base, https: { ...serverOptions(tls), ...heads } });
    guardHandshakes(secure.server, tls, counters);
    return secure;
  };
  const app = create();
  queuePipelinedRequests(app.server);
  paceRequestBodies(app.server);
  const event = tls === null ? 'connection' : 'secureConnection';
  const connections = new HttpConnections(app.server, event, bounds, guards);
  if (!proxies.isEmpty) resolveClientAddresses(app, proxies, connections);
  return { app, connections };
}

/** Makes `request.ip` the client's address on requests from trusted proxies. */
function resolveClientAddresses(
  app: FastifyInstance,
  proxies: TrustedProxies,
  connections: HttpConnections,
): void {
  app.addHook('onRequest', async ({ raw }, reply) => {
    const { remoteAddress = '' } = raw.socket;
    if (!proxies.trusts(remoteAddress)) return;
    const client = proxies.clientOf(remoteAddress, raw.headers['x-forwarded-for']);
    // Drops addresses that the client may have forged.
    raw.headers['x-forwarded-for'] = client;
    if (client === remoteAddress || asksForWebSocket(raw) || connections.enter(client, reply.raw)) return;
    await sendProblem(reply, 'RATE_LIMITED', refusalText('httpConnectionsPerAddress'));
  });
}

/** Keeps pages of other sites from acting for their visitors. Clients other than browsers send no `Origin`. */
function refuseForeignOrigins(options: HttpOptions) {
  return async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    const { origin, cookie } = request.headers;
    // A request with the page's cookie is a browser's, which always sends `Origin`.
    const isMissing = origin === undefined && showsPageCookie(cookie, options.tls !== null);
    if (isMissing || (origin !== undefined && !options.origins().includes(origin))) {
      await reply.code(403).send({ code: 'DENIED', text: 'This origin may not connect.' });
      return;
    }
    const { chatConnections, nativeConnections } = options.counters;
    if (chatConnections + nativeConnections < limits.connectionsPerNode) return;
    options.counters.connectionsRefused += 1;
    await reply.code(503).send({ code: 'TOO_MANY_CONNECTIONS' });
  };
}

type Admissions = WeakMap<FastifyRequest['raw'], Admission>;

/** The admission ends with the connection, even if it is never upgraded. */
function admitConnection(options: HttpOptions, admissions: Admissions) {
  return async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    const admission = options.admit(request.ip);
    if (admission.kind === 'refused') {
      options.counters.connectionsRefused += 1;
      const text = admission.limit === null ? '' : refusalText(admission.limit);
      await reply.code(429).send({ code: 'RATE_LIMITED', text });
      return;
    }
    admissions.set(request.raw, admission);
    request.raw.socket.on('close', admission.closed);
  };
}

function addOperations(app: FastifyInstance, options: HttpOptions): void {
  const { status, metrics } = options;
  app.get('/healthz', () => ({ status: 'alive' }));
  app.get('/readyz', (_request, reply) => {
    const reason = reasonNotReady(status());
    return reply.code(reason === null ? 200 : 503).send(reason === null ? { status: 'ready' } : { reason });
  });
  const onRequest = requireToken(options);
  app.get('/cluster', { onRequest }, () => clusterOf(status()));
  app.get('/metrics', { onRequest }, async (_request, reply) => {
    const text = await metrics.text();
    return reply.type(metrics.contentType).send(text);
  });
}

function addOperators(app: FastifyInstance, operators: OperatorServices, logger: Logger): void {
  const { authenticator, transfer, backup, checkup } = operators;
  // Operators need both to sign a request. Neither is secret.
  app.get('/admin/hello', () => ({ node: authenticator.node, timeMs: authenticator.timeMs }));
  addOperatorRoutes(app, authenticator, logger, (scope) => {
    addSharedOperations(scope, operators, () => ({ kind: 'operator' }));
    addTransferRoutes(scope, transfer);
    if (backup !== null) addBackupRoutes(scope, backup);
    if (checkup !== null) addCheckupRoute(scope, checkup);
  });
}

/** Null when ready: this node knows a leader, has applied everything that was committed when it started, and is not stalled. */
export function reasonNotReady(status: EngineStatus): string | null {
  if (status.leader === null) return 'no leader is known';
  if (status.startCommitIndex === null) return 'the commit index is not known yet';
  if (status.appliedIndex < status.startCommitIndex)
    return `applied ${status.appliedIndex} of ${status.startCommitIndex} entries`;
  return status.isStalled === true ? 'committed entries are not being applied' : null;
}

function clusterOf({ id, role, term, leader, commitIndex, appliedIndex, members, alarms }: EngineStatus) {
  return { id, role, term, leader, commitIndex, appliedIndex, members, alarms };
}
