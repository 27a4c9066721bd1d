/** `/api/v1/events`: server-sent events, or the same over a WebSocket. */

import { type Static, Type } from '@sinclair/typebox';
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { CodedError, errorTable } from '../../base/errors.ts';
import { closed } from '../../protocol/operations/schemas.ts';
import { paceClosing } from '../connections/paced-closing.ts';
import { splitTlsWrites } from '../connections/tls-writes.ts';
import { describe } from '../http/operation.ts';
import { retrySecondsOf } from '../http/problems.ts';
import type { Resources } from '../http/resources.ts';
import type { Admission, EventStreams } from './event-streams.ts';
import { refusedStream, SocketWire, SseWire } from './event-wire.ts';

const cursor = Type.String({ pattern: '^[0-9]{1,16}$' });
const querystring = closed({
  after: Type.Optional(Type.String({ ...cursor, description: 'Go on behind the event with this `id`.' })),
  watch: Type.Optional(
    Type.Boolean({ description: 'Also tell who comes online and goes, and who is typing.' }),
  ),
});
const lastEventId = Type.Optional(
  Type.String({ ...cursor, description: 'The same, as an EventSource sends it; it counts before `after`.' }),
);

const about = `Events are those of the native protocol, with the same fields. \`message\` and \`amended\` come in the order of the log, each once, with
an \`id\`; whoever shows the last one again goes on behind it, on any node. \`caught-up\` moves it. Others (\`group\`, \`changed\`, \`delivered\`, \`read\`,
and with \`watch\` \`presence\` and \`typing\`) come while one listens. Without a cursor the stream begins now. It ends with a \`closing\` that says why. To a
request that accepts \`text/event-stream\`, as an EventSource does, a refusal that passes (such as UNAVAILABLE) is such a stream too: any status but 200 would end an EventSource for ever. As a WebSocket (an upgrade of the same
address) each frame holds the object, with the cursor in \`index\`.`;

export function addEvents(scope: FastifyInstance, { authenticator }: Resources, streams: EventStreams): void {
  const admissions = new WeakMap<FastifyRequest, Admission>();
  scope.route<{ Querystring: Static<typeof querystring> }>({
    method: 'GET',
    url: '/api/v1/events',
    // HEAD would hold a stream open that nobody reads.
    exposeHeadRoute: false,
    ...describe(
      {
        operationId: 'streamEvents',
        tag: 'bots',
        needsScopeOf: 'events',
        summary: 'What happens, as it happens.',
        description: about,
        querystring,
        headers: { 'last-event-id': lastEventId },
        answers: {
          200: {
            description: 'A stream without an end.',
            content: { 'text/event-stream': { schema: Type.String() } },
          },
        },
        errors: ['SCOPE_MISSING', 'TOO_MANY_CONNECTIONS'],
      },
      'read',
    ),
    errorHandler: (error, request, reply) => {
      if (!isEventSource(request) || !passes(error)) throw error;
      return refuse(reply, error);
    },
    preHandler: async (request) => {
      const shown = request.headers['last-event-id'];
      const after = typeof shown === 'string' ? shown : request.query.after;
      const { watch = false } = request.query;
      const admission = streams.admit(authenticator.callerOf(request), after, watch);
      // The client may leave before the stream opens, or may never complete the upgrade.
      request.raw.socket.once('close', admission.release);
      if (request.raw.socket.destroyed) admission.release();
      admissions.set(request, admission);
    },
    handler: (request, reply) => {
      const admission = admissions.get(request);
      if (admission === undefined) return;
      void reply.hijack();
      for (const [name, value] of Object.entries(reply.getHeaders())) {
        if (value !== undefined) reply.raw.setHeader(name, value);
      }
      splitTlsWrites(request.raw.socket);
      paceClosing(request.raw.socket);
      streams.open(new SseWire(reply.raw), admission);
    },
    wsHandler: (socket, request) => {
      const admission = admissions.get(request);
      if (admission === undefined) socket.terminate();
      else streams.open(new SocketWire(socket), admission);
    },
  });
}

/** When the end of the condition is not known. */
const defaultRetrySeconds = 30;

function isEventSource({ headers }: FastifyRequest): boolean {
  return headers.accept?.includes('text/event-stream') === true;
}

function passes(error: FastifyError | CodedError): error is CodedError {
  return error instanceof CodedError && errorTable[error.code].retry;
}

function refuse(reply: FastifyReply, error: CodedError): FastifyReply {
  const seconds = retrySecondsOf(error) ?? defaultRetrySeconds;
  return reply
    .code(200)
    .type('text/event-stream; charset=utf-8')
    .send(refusedStream(error.code, error.message, seconds * 1_000));
}
