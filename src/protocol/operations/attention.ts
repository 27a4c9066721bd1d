/** What people keep track of in their conversations: mentions, threads, pins and preferences. */
import { Type } from '@sinclair/typebox';
import { message } from './message-entries.ts';
import { preferences } from './message-reads.ts';
import { amendable, ofMessage, unknown } from './messages.ts';
import { amendment, type Change, change, type Operation } from './operation.ts';
import { closed, flag, natural, nullable, positive, staleness, text } from './schemas.ts';

const tag = 'conversations';
const messages = { messages: Type.Array(message) };
const limit = Type.Optional(Type.Integer({ minimum: 1, maximum: 500, description: 'Default: 100.' }));

export const attentionChanges = {
  pin: amendment({
    scope: 'send',
    fields: { ...amendable, remove: Type.Optional(flag) },
    answer: {},
    isExclusive: true,
    amend: ({ remove }, about) => ({ kind: 'pin', message: about, pinned: remove !== true }),
    http: [
      {
        ...ofMessage('PUT', '/pin', ['LIMIT_REACHED']),
        operationId: 'pin',
        summary: 'Pin a message for everybody in its conversation.',
        status: 204,
        implied: { remove: false },
      },
      {
        ...ofMessage('DELETE', '/pin'),
        operationId: 'unpin',
        summary: 'Unpin a message.',
        status: 204,
        implied: { remove: true },
      },
    ],
  }),
  'mark-thread': change({
    scope: 'read',
    fields: { ...amendable, read: Type.Optional(natural), follow: Type.Optional(flag) },
    answer: {},
    command: (request) => ({ ...request, kind: 'mark-thread' }),
    http: {
      ...ofMessage('PATCH', '/thread'),
      operationId: 'markThread',
      summary: 'Follow a thread, stop following it, or mark it read up to a sequence.',
      status: 204,
    },
  }),
  'set-preferences': change({
    scope: 'send',
    fields: { conversation: text, ...Type.Partial(preferences).properties },
    answer: {},
    command: ({ conversation, ...changed }) => ({ kind: 'set-preferences', conversation, change: changed }),
    http: {
      route: 'PATCH /conversations/:conversation/preferences',
      operationId: 'setPreferences',
      tag,
      summary: 'Mute, sort, hide or mark a conversation, on all of one’s devices.',
      status: 204,
      errors: [...unknown, 'TOO_LONG'],
    },
  }),
} as const satisfies Record<string, Change>;

export const attentionReads = {
  'unread-mention': {
    scope: 'read',
    fields: { conversation: text, ...staleness },
    answer: { sequence: nullable(positive) },
  },
  pins: {
    scope: 'read',
    fields: { conversation: text, ...staleness },
    answer: messages,
    http: {
      route: 'GET /conversations/:conversation/pins',
      operationId: 'pins',
      tag,
      summary: 'The pinned messages, the last pinned first.',
      errors: unknown,
    },
  },
  thread: {
    scope: 'read',
    fields: { ...amendable, after: Type.Optional(natural), limit, ...staleness },
    answer: messages,
    http: {
      ...ofMessage('GET', '/thread'),
      operationId: 'thread',
      summary: 'The root of a thread and its replies, oldest first: the first `limit` above `after`.',
    },
  },
  threads: {
    scope: 'read',
    fields: {
      conversation: Type.Optional(
        Type.String({ description: 'An id. With `sequence`: only the thread of that root.' }),
      ),
      sequence: Type.Optional(positive),
      limit,
      ...staleness,
    },
    answer: { threads: Type.Array(closed({ root: message, read: natural, unread: natural })) },
    http: {
      route: 'GET /threads',
      operationId: 'threads',
      tag,
      summary: 'The threads that one follows, by their last reply, newest first.',
    },
  },
} as const satisfies Record<string, Operation>;
