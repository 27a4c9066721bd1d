/** `/api`: all routes, the OpenAPI document and the pages that show it. */
import swagger from '@fastify/swagger';
import swaggerUi from '@fastify/swagger-ui';
import type { FastifyError, FastifyInstance, FastifyPluginAsync, FastifyReply } from 'fastify';
import type { Clock } from '../../base/clock.ts';
import type { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { packageFile } from '../../base/package-files.ts';
import type { SignInConfig } from '../../base/sign-in-config.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { addEvents } from '../bots/event-routes.ts';
import type { EventStreams } from '../bots/event-streams.ts';
import { addHookPosts } from '../bots/hook-routes.ts';
import { addTokenCreation } from '../bots/token-routes.ts';
import type { Downloads } from '../files/downloads.ts';
import type { Uploads } from '../files/uploads.ts';
import { Asker } from '../http/answers.ts';
import { PageCookies } from '../http/cookies.ts';
import { HttpSessions } from '../http/http-session.ts';
import { answerError, sendProblem } from '../http/problems.ts';
import { RequestAuthenticator } from '../http/request-authenticator.ts';
import { RequestLimits } from '../http/request-limits.ts';
import type { Resources } from '../http/resources.ts';
import { problem } from '../http/schemas.ts';
import { compileSerializer, compileValidator } from '../http/validation.ts';
import {
  AdministratorAuthenticator,
  addAdministratorRoutes,
} from '../operations/administrator-authenticator.ts';
import type { AuditLog } from '../operations/audit-log.ts';
import type { SharedOperations } from '../operations/shared-operations.ts';
import type { Service } from '../requests/service.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';
import type { SecureBytes } from '../secrets/identifiers.ts';
import { addAccounts } from './accounts.ts';
import { addCursor } from './cursor.ts';
import { documentOf } from './document.ts';
import { addFiles } from './files.ts';
import { addInvitations } from './invitations.ts';
import { addOperations } from './operation-routes.ts';
import { addOwnExport } from './own-export.ts';
import { addPasswordResets } from './password-resets.ts';
import { addSessions } from './sessions.ts';
import { addSignIn } from './sign-in/sign-in-routes.ts';
import { addUsers } from './users.ts';

export interface ApiOptions {
  readonly service: Service;
  readonly view: ChatView;
  readonly uploads: Uploads;
  readonly downloads: Downloads;
  readonly streams: EventStreams;
  /** Null: there are no webhooks. */
  readonly hooks: { readonly secrets: HookSecrets } | null;
  readonly origins: () => readonly string[];
  /** The port speaks TLS. */
  readonly isSecure: boolean;
  /** Identity providers. */
  readonly providers: readonly SignInConfig[];
  /** Names the cookie, so that clusters on one host do not log each other out. Absent: nobody signs in with an identity provider. */
  readonly clusterKey?: Uint8Array;
  /** Requests per minute of an address without a session; 0: no limit. */
  readonly requestsPerAddress: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly secureBytes: SecureBytes;
  readonly journal: AuditLog;
  readonly isDemonstration: boolean;
  /** Null without a cluster key: there is no administration. */
  readonly operations: SharedOperations | null;
}

/** Per minute and node. */
const requestsPerAccount = 3_000;
const jsonType = 'application/json; charset=utf-8';
/** Routes of Swagger UI. JSON is valid YAML, whose usual form takes longer to encode than an election timeout. */
const documentTypes = new Map([
  ['/api/docs/json', jsonType],
  ['/api/docs/yaml', 'application/x-yaml'],
]);

export function api(options: ApiOptions): FastifyPluginAsync {
  return async (scope) => {
    scope.addSchema(problem);
    // Browsers must not take user content for a page or a script.
    scope.addHook('onRequest', async (_request, reply) => {
      void reply.header('x-content-type-options', 'nosniff');
    });
    await scope.register(swagger, {
      openapi: documentOf(options),
      refResolver: {
        buildLocalReference: ({ $id }, _base, _fragment, at) =>
          $id === undefined ? `def-${at}` : String($id),
      },
    });
    // Anybody can ask for the document, so it is encoded only once.
    let document: Buffer | undefined;
    const sendDocument = (reply: FastifyReply, type = jsonType): FastifyReply => {
      document ??= Buffer.from(JSON.stringify(scope.swagger()));
      return reply.type(type).send(document);
    };
    scope.get('/api/openapi.json', { schema: { hide: true } }, (_request, reply) => sendDocument(reply));
    await scope.register(swaggerUi, {
      routePrefix: '/api/docs',
      baseDir: packageFile('dist/programs/api-docs'),
      logo: { type: 'image/svg+xml', content: '' },
      staticCSP: pagePolicy,
      uiHooks: {
        onRequest({ routeOptions }, reply, next) {
          const type = documentTypes.get(routeOptions.url ?? '');
          if (type === undefined) next();
          else void sendDocument(reply, type);
        },
      },
      uiConfig: { layout: 'BaseLayout', deepLinking: true, validatorUrl: null },
      theme: { title: 'Conclave: HTTP API' },
    });
    await scope.register(async (inner) => addDoors(inner, options));
    await scope.register(
      async (inner) => {
        inner.setNotFoundHandler((_request, reply) =>
          sendProblem(reply, 'BAD_REQUEST', 'There is no such address.', 404),
        );
      },
      { prefix: '/api/v1' },
    );
  };
}

function addDoors(scope: FastifyInstance, options: ApiOptions): void {
  const { view, origins, logger, isDemonstration, operations } = options;
  scope.setValidatorCompiler(compileValidator);
  scope.setSerializerCompiler(compileSerializer);
  scope.setErrorHandler((error: FastifyError | CodedError, _request, reply) =>
    answerError(error, reply, logger),
  );
  // Answers are private: caches must not store them.
  scope.addHook('onSend', async (_request, reply) => {
    if (!reply.hasHeader('cache-control')) void reply.header('cache-control', 'no-store');
  });
  const authenticator = authenticatorOf(options);
  void scope.register(async (inner) => addResources(inner, options, authenticator));
  if (operations === null) return;
  const gate = new AdministratorAuthenticator({ view, authenticator, isDemonstration, origins });
  addAdministratorRoutes(scope, gate, operations);
}

function authenticatorOf({
  service,
  view,
  origins,
  clock,
  requestsPerAddress,
  ...options
}: ApiOptions): RequestAuthenticator {
  return new RequestAuthenticator({
    sessions: new HttpSessions(view, service),
    origins,
    cookies: new PageCookies(options.isSecure, options.clusterKey ?? null),
    limits: new RequestLimits(clock),
    quotas: {
      account: { name: 'account', requests: requestsPerAccount },
      address: { name: 'address', requests: requestsPerAddress },
    },
    refusals: service.addresses.refusals,
  });
}

function addResources(
  scope: FastifyInstance,
  options: ApiOptions,
  authenticator: RequestAuthenticator,
): void {
  const { service, view, clock, secureBytes } = options;
  const asker = new Asker(service);
  const resources: Resources = {
    authenticator,
    service,
    view,
    secureBytes,
    ask: (...asked) => asker.ask(...asked),
  };
  scope.addHook('onRequest', async (request, reply) => authenticator.enter(request, reply));
  addSessions(scope, resources);
  addSignIn(scope, resources, options);
  addAccounts(scope, resources);
  addOperations(scope, resources, options.hooks !== null);
  addCursor(scope, resources);
  addUsers(scope, resources);
  addFiles(scope, resources, options);
  addOwnExport(scope, resources);
  addInvitations(scope, resources, options.journal);
  addPasswordResets(scope, resources, options.journal);
  addTokenCreation(scope, resources);
  addEvents(scope, resources, options.streams);
  if (options.hooks !== null) addHookPosts(scope, resources, { ...options.hooks, clock });
}

/** Of the API's own pages. Their style sheet contains images as `data:` URLs. */
const pagePolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');
