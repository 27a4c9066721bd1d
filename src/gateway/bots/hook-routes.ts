/** What other programs post to a webhook: with its secret to `/api/v1/hooks/{id}`, or in their own form to `/hooks/{id}/{token}`. */
import { type Static, Type } from '@sinclair/typebox';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { limits, MIB } from '../../base/limits.ts';
import { takesPosts } from '../../chat/conversations/hooks.ts';
import type { HookView } from '../../chat/vocabulary/hook-types.ts';
import { closed, sequence, time } from '../../protocol/operations/schemas.ts';
import { received } from '../http/answers.ts';
import { describe } from '../http/operation.ts';
import { RetryLaterError } from '../http/problems.ts';
import { idempotencyKeyOf } from '../http/request-authenticator.ts';
import { announceLimit, RequestLimits } from '../http/request-limits.ts';
import { requestJson } from '../http/request-text.ts';
import type { Resources } from '../http/resources.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';
import { hashSecret } from '../secrets/identifiers.ts';
import { LargePosts } from './large-posts.ts';
import { readPayload } from './payloads/body.ts';
import { botExtrasOf } from './payloads/bot-extras.ts';
import { isDiscord } from './payloads/discord.ts';
import { splitText } from './payloads/split.ts';
import { translate } from './payloads/translate.ts';

export interface HookRoutesOptions {
  readonly secrets: HookSecrets;
  readonly clock: Clock;
}

const path = '/api/v1/hooks';
/** Per minute and node. Less than the limit of an address without a session. */
const postsPerHook = 240;
/** GitHub describes up to 2,048 commits of a push, each with the names of its files. */
const payloadBytes = 5 * MIB;
/** Headers that stay the same when a service repeats a delivery. */
const deliveryHeaders = ['idempotency-key', 'webhook-id', 'x-github-delivery', 'x-gitlab-event-uuid'];

const id = Type.Integer({ minimum: 1 });
const params = closed({ id });
const postBody = closed({ text: Type.String({ minLength: 1, maxLength: limits.messageBytes }) });
const postAnswer = closed({
  conversation: Type.String(),
  sequence,
  index: Type.Integer({ description: 'In the log.' }),
  sentMs: time,
});

type Own = { Params: Static<typeof params> & { readonly token?: string } };
type ByUrl = Own & { Body: Buffer | undefined; Querystring: Readonly<Record<string, unknown>> };

/** Each kind of post has a scope of its own, with its own parser. */
export function addHookPosts(scope: FastifyInstance, resources: Resources, options: HookRoutesOptions): void {
  const authenticator = new HookAuthenticator(resources.view, options);
  void scope.register(async (inner) => addSignedPosts(inner, resources, authenticator));
  void scope.register(async (inner) =>
    addUrlPosts(inner, resources, authenticator, new LargePosts(options.clock)),
  );
}

const aboutPosts = `Whoever posts shows the secret: in \`Authorization: Bearer whsec_…\`, or by signing the body as the Standard Webhooks
specification says (\`webhook-id\`, \`webhook-timestamp\`, \`webhook-signature\`). \`Idempotency-Key\`, or a signed \`webhook-id\`, makes a
repetition the same message.`;

const signatureHeaders = {
  'webhook-id': Type.Optional(Type.String({ minLength: 1, maxLength: 128 })),
  'webhook-timestamp': Type.Optional(Type.String({ pattern: '^[0-9]{1,12}$' })),
  'webhook-signature': Type.Optional(Type.String({ maxLength: 1_024 })),
};

/** Authenticates posts. An unknown webhook gives the same error as a wrong secret. */
class HookAuthenticator {
  readonly #view: Resources['view'];
  readonly #options: HookRoutesOptions;
  readonly #quotas: RequestLimits;
  /** Raw bodies, which the signatures cover. */
  readonly #bodies = new WeakMap<FastifyRequest, Uint8Array>();

  constructor(view: Resources['view'], options: HookRoutesOptions) {
    this.#view = view;
    this.#options = options;
    this.#quotas = new RequestLimits(options.clock);
  }

  /** Undefined: not JSON. */
  parse(request: FastifyRequest, body: Uint8Array): unknown {
    this.#bodies.set(request, body);
    return requestJson(request.headers['content-type'], body);
  }

  /** Throws `CodedError` AUTH_REQUIRED. */
  hookOf(request: FastifyRequest<Own>): HookView {
    const hook = this.#view.hook(Number(request.params.id));
    if (hook === undefined || !takesPosts(hook) || !this.#isProven(request, hook)) {
      throw new CodedError('AUTH_REQUIRED', 'This is not the webhook’s secret.');
    }
    return hook;
  }

  count({ id: hook }: HookView, reply: FastifyReply): void {
    const state = this.#quotas.take({ name: 'hook', requests: postsPerHook }, hook);
    if (state === null) return;
    announceLimit(reply, state);
    if (state.isExceeded)
      throw new RetryLaterError(
        'RATE_LIMITED',
        'Too many posts to this webhook.',
        state.resetSeconds * 1_000,
      );
  }

  #isProven(request: FastifyRequest<Own>, { id: hook }: HookView): boolean {
    const { secrets, clock } = this.#options;
    if (request.params.token !== undefined) return secrets.isTokenOf(hook, request.params.token);
    const shown = /^Bearer (\S+)$/i.exec(request.headers.authorization ?? '')?.[1];
    if (shown !== undefined) return secrets.isSecretOf(hook, shown);
    const [webhookId, timestamp, signatures] = signatureOf(request);
    const body = this.#bodies.get(request) ?? '';
    return secrets.isSigned(hook, { id: webhookId, timestamp, body }, signatures, clock.wallMs());
  }
}

function addSignedPosts(
  scope: FastifyInstance,
  { service }: Resources,
  authenticator: HookAuthenticator,
): void {
  scope.removeContentTypeParser('application/json');
  scope.addContentTypeParser(
    'application/json',
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) => {
      const value = authenticator.parse(request, body);
      if (value === undefined) throw new CodedError('BAD_REQUEST', 'The body is no JSON.');
      return value;
    },
  );
  scope.post<Own & { Body: Static<typeof postBody> }>(
    `${path}/:id`,
    {
      ...describe({
        operationId: 'postToHook',
        tag: 'bots',
        summary: 'Post a message through an incoming webhook.',
        description: aboutPosts,
        open: true,
        repeatable: true,
        params,
        headers: signatureHeaders,
        body: postBody,
        answers: { 201: postAnswer },
        errors: ['AUTH_REQUIRED', 'TOO_LONG', 'UNKNOWN_USER'],
      }),
      preHandler: async (request, reply) => {
        // The webhook may have been removed through another node.
        await service.barrier({ stale: false });
        authenticator.count(authenticator.hookOf(request), reply);
      },
    },
    async (request, reply) => {
      const hook = authenticator.hookOf(request);
      const sent = received(
        await service.hooks.post(hook, request.body.text, keyOf(request, hook), request.ip),
      );
      if (sent.op !== 'send') throw new CodedError('INTERNAL');
      const { conversation, sequence: at, index, sentMs } = sent;
      return reply.code(201).send({ conversation, sequence: at, index, sentMs });
    },
  );
}

function addUrlPosts(
  scope: FastifyInstance,
  { service }: Resources,
  authenticator: HookAuthenticator,
  posts: LargePosts,
): void {
  scope.removeAllContentTypeParsers();
  scope.addContentTypeParser(
    '*',
    { parseAs: 'buffer' },
    async (_request: FastifyRequest, body: Buffer) => body,
  );
  // Before the body is read.
  scope.addHook<Own>('onRequest', async (request, reply) => {
    await service.barrier({ stale: false });
    authenticator.count(authenticator.hookOf(request), reply);
    await posts.admit(request.headers, reply.raw);
  });
  const options = { bodyLimit: payloadBytes, schema: { hide: true }, config: { access: 'open' } } as const;
  // Instructions for Discord tell people to append `/slack` or `/github`.
  for (const suffix of ['', '/', '/slack', '/github']) {
    scope.post<ByUrl>(`/hooks/:id/:token${suffix}`, options, async (request, reply) => {
      const { body = Buffer.alloc(0), headers, query, ip } = request;
      const { payload, answersAsDiscord, text } = await posts.translate(reply.raw, body.length, async () => {
        const read = await readPayload(body, headers['content-type']);
        return { payload: read, answersAsDiscord: isDiscord(read), text: translate(read, headers) };
      });
      if (text === null) return 'ok: this event makes no message';
      const hook = authenticator.hookOf(request);
      const delivery = deliveryHeaders.map((name) => headers[name]).find(Boolean);
      const extras = hook.bot && botExtrasOf(payload, idIn(query.asker), idIn(query.thread));
      const parts = splitText(text);
      let index = 0;
      for (const [at, part] of parts.entries()) {
        // With the text, since GitLab gives the same id to events that cause each other.
        const key = delivery === undefined ? null : hashedKey(hook, `${delivery} ${at} ${part}`);
        const own = at === parts.length - 1 ? extras : extras && { ...extras, buttons: [] };
        const sent = received(await service.hooks.post(hook, part, key, ip, own));
        if (sent.op === 'send') index = sent.index;
      }
      // Senders check for the answer of the chat that they were written for.
      if (!answersAsDiscord) return 'ok';
      return /^(?:true|1)$/i.test(String(query.wait))
        ? { id: String(index), content: text }
        : reply.code(204).send();
    });
  }
}

function idIn(parameter: unknown): number | null {
  return /^[1-9]\d{0,14}$/.test(String(parameter)) ? Number(parameter) : null;
}

function hashedKey(hook: HookView, key: string): string {
  return hashSecret(`webhook ${hook.id} ${key}`).slice(0, 32);
}

/** Idempotency key of the post; null: none. */
function keyOf(request: FastifyRequest, hook: HookView): string | null {
  const [webhookId] = signatureOf(request);
  const key = idempotencyKeyOf(request) ?? (webhookId === '' ? null : webhookId);
  return key === null ? null : hashedKey(hook, key);
}

/** Empty strings if the request is not signed. */
function signatureOf({
  headers,
}: FastifyRequest): readonly [id: string, timestamp: string, signatures: string] {
  const [id, timestamp, signatures] = ['webhook-id', 'webhook-timestamp', 'webhook-signature'].map((key) =>
    String(headers[key] ?? ''),
  );
  return [id ?? '', timestamp ?? '', signatures ?? ''];
}
