/**
 * Serves the pages in dist/web/. Their content security policy allows scripts and styles of this node only (SECURITY 24), and connections
 * to members of the cluster only.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import fastifyStatic from '@fastify/static';
import type {} from '@fastify/swagger';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { packageFile } from '../../base/package-files.ts';

export interface PagesOptions {
  /** Origins of the members' own pages. */
  readonly origins: () => readonly string[];
  /** The configured origins, which belong to proxies. */
  readonly proxyOrigins?: readonly string[];
  /** For clients that do not accept HTML. */
  readonly greeting: string;
  /** Default: dist/web/ of this checkout. */
  readonly root?: string;
}

export type PageName = 'index' | 'cluster';

export interface Pages {
  send(reply: FastifyReply, name: PageName): Promise<FastifyReply>;
}

const builtRoot = packageFile('dist/web');
const notBuilt =
  'The pages for browsers are not built on this node. Run `npm install` (or `node scripts/build.ts`) in its checkout, then reload.\n';
/** For preflight requests of pages that another member served. */
const apiPath = '/api/v1/*';
const preflightSeconds = 600;

export function addPages(app: FastifyInstance, options: PagesOptions): Pages {
  const root = options.root ?? builtRoot;
  const pages: Pages = {
    send: async (reply, name) => {
      const html = await readFile(join(root, `${name}.html`), 'utf8').catch(() => null);
      const origins = options.origins();
      guardPage(reply, origins);
      void reply.header('cache-control', 'no-cache');
      if (html === null) return reply.code(503).type('text/plain; charset=utf-8').send(notBuilt);
      // A page whose node dies before the first connection knows the other members.
      return reply
        .type('text/html; charset=utf-8')
        .send(
          html
            .replace('{origins}', attribute(origins))
            .replace('{proxies}', attribute(options.proxyOrigins ?? [])),
        );
    },
  };
  app.get('/', (request, reply) => {
    void reply.header('vary', 'accept');
    if (wantsPage(request)) return pages.send(reply, 'index');
    return reply.type('text/plain; charset=utf-8').send(options.greeting);
  });
  app.get('/service-worker.js', async (_request, reply) => {
    const script = await readFile(join(root, 'service-worker.js'), 'utf8').catch(() => null);
    if (script === null) return reply.code(404).type('text/plain; charset=utf-8').send(notBuilt);
    return reply
      .headers({ 'cache-control': 'no-cache', 'x-content-type-options': 'nosniff' })
      .header('content-security-policy', "default-src 'none'; connect-src 'self'")
      .type('text/javascript; charset=utf-8')
      .send(script);
  });
  void app.register(fastifyStatic, {
    root: join(root, 'assets'),
    prefix: '/assets/',
    decorateReply: false,
    index: false,
    preCompressed: true,
    immutable: true,
    maxAge: '365d',
    setHeaders: (reply) => void reply.header('x-content-type-options', 'nosniff'),
  });
  admitPages(app, options);
  return pages;
}

function attribute(words: readonly string[]): string {
  return words.join(' ').replace(/[&"<>]/g, (character) => `&#${character.charCodeAt(0)};`);
}

function wantsPage({ headers }: FastifyRequest): boolean {
  return headers.accept?.includes('text/html') === true;
}

function guardPage(reply: FastifyReply, origins: readonly string[]): void {
  const sockets = origins.map((origin) => origin.replace(/^http/, 'ws'));
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "font-src 'self'",
    "img-src 'self' blob:",
    'media-src blob:',
    `connect-src ${["'self'", ...origins, ...sockets].join(' ')}`,
    "manifest-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    // It names one address, that of the service worker: see `src/web/platform/service-worker-registration.ts`.
    'trusted-types conclave-service-worker',
  ];
  void reply
    .header('content-security-policy', policy.join('; '))
    .header('x-content-type-options', 'nosniff')
    .header('cross-origin-opener-policy', 'same-origin')
    .header('cross-origin-resource-policy', 'same-origin')
    .header('referrer-policy', 'no-referrer');
}

/**
 * Members accept requests of each other's pages (CORS), so that a page continues when its node is gone. Never with cookies: such requests
 * carry a bearer token.
 */
function admitPages(app: FastifyInstance, { origins }: PagesOptions): void {
  app.addHook('onRequest', async (request, reply) => {
    const { origin } = request.headers;
    if (origin === undefined || !request.url.startsWith('/api/v1/') || !origins().includes(origin)) return;
    void reply.header('access-control-allow-origin', origin).header('vary', 'origin');
  });
  app.options(apiPath, { schema: { hide: true } }, (_request, reply) =>
    reply
      .code(204)
      .header('access-control-allow-methods', 'GET, HEAD, POST, PUT, PATCH, DELETE')
      .header(
        'access-control-allow-headers',
        'authorization, content-type, range, idempotency-key, x-conclave-page',
      )
      .header('access-control-max-age', preflightSeconds)
      .send(),
  );
}
