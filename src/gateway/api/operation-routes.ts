/**
 * The routes of all operations that declare one (`HttpRoute` in `protocol/operations`): parameters, query and body of a request are the
 * fields of one request to the service, and its answer is the body.
 */
import type { TProperties } from '@sinclair/typebox';
import type { FastifyInstance, FastifyRequest, HTTPMethods } from 'fastify';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { HttpRoute, Operation } from '../../protocol/operations/operation.ts';
import { closed } from '../../protocol/operations/schemas.ts';
import {
  type ClientRequest,
  changeOperations,
  readOperations,
  type Success,
} from '../../protocol/operations.ts';
import { describe } from '../http/operation.ts';
import type { Resources } from '../http/resources.ts';
import { nothing } from '../http/schemas.ts';
import { addressOf, conversationName, conversationOf } from './conversation-names.ts';

/** `hasHooks` false: a node without a cluster key has no webhooks. */
export function addOperations(scope: FastifyInstance, resources: Resources, hasHooks: boolean): void {
  const operations: Readonly<Record<string, Operation>> = { ...changeOperations, ...readOperations };
  for (const [op, operation] of Object.entries(operations)) {
    if (operation.scope === 'hooks' && !hasHooks) continue;
    for (const route of [operation.http ?? []].flat()) addRoute(scope, resources, op, operation, route);
  }
}

/** Each operation with a route has an answer of its own name. */
type AnsweredRequest = ClientRequest & { readonly op: Success['op'] };
type Data = Readonly<Record<string, unknown>>;

function addRoute(
  scope: FastifyInstance,
  { authenticator, view, ask }: Resources,
  op: string,
  operation: Operation,
  http: HttpRoute,
): void {
  const { route, status = 200, repeatable = true, implied = {}, without = [], fields, ...described } = http;
  const [method = '', path = ''] = route.split(' ');
  const inPath = [...path.matchAll(/:(\w+)/g)].map(([, name = '']) => name);
  const all: TProperties = { ...operation.fields, ...fields };
  const conversationField = ['conversation', 'to', 'with'].find(
    (name) => inPath[0] === 'conversation' && name in all,
  );
  const elsewhere = new Set([...inPath, ...without, ...Object.keys(implied), conversationField]);
  const rest = Object.fromEntries(Object.entries(all).filter(([name]) => !elsewhere.has(name)));
  const isRead = method === 'GET';
  const params = Object.fromEntries(
    inPath.map((name) => [name, name === 'conversation' ? conversationName : all[name]]),
  ) as TProperties;
  scope.route<{ Params: Record<string, string>; Querystring: Data; Body: Data | undefined }>({
    method: method as HTTPMethods,
    url: `/api/v1${path}`,
    ...describe(
      {
        ...described,
        ...(isRead || !repeatable ? {} : { repeatable }),
        ...(inPath.length === 0 ? {} : { params: closed(params) }),
        ...(Object.keys(rest).length === 0 ? {} : { [isRead ? 'querystring' : 'body']: closed(rest) }),
        answers: { [status]: status === 204 ? nothing : closed(operation.answer ?? {}) },
      },
      isRead ? 'read' : 'change',
    ),
    async handler(request, reply) {
      const { conversation, ...named } = request.params;
      const asked = { op, ...named, ...request.query, ...request.body, ...implied };
      const place =
        conversationField === undefined || conversation === undefined
          ? {}
          : { [conversationField]: placeOf(view, accountOf(request), conversationField, conversation) };
      // The schemas above are those of the request.
      const answer = await ask(reply, authenticator.contextOf(request), {
        ...asked,
        ...place,
      } as AnsweredRequest);
      const { op: _op, ...value } = answer;
      return status === 204 ? reply.code(204).send() : reply.code(status).send(value);
    },
  });

  function accountOf(request: FastifyRequest): AccountId {
    return authenticator.callerOf(request).identity.account;
  }
}

/** What the field of a request wants of a conversation as it is named in the path: its id, or the address under which it is spoken to. */
function placeOf(view: ChatView, account: AccountId, field: string, given: string): string {
  if (field === 'conversation') return conversationOf(view, account, given).id;
  // One that has no address any more can still be read by its id.
  return field === 'with' && given.includes(':') ? given : addressOf(view, account, given);
}
