/** `conversation` is an id, as messages name it; `to` and `with` are addresses: a user's name, `#` and a group's name, or `#lobby`. */
import { Type } from '@sinclair/typebox';
import type { ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { amended, manner, replyTo, thread } from './message-entries.ts';
import { amendment, type Change, type HttpRoute } from './operation.ts';
import { flag, hash, natural, reason, sequence, text, time, withReason } from './schemas.ts';

export const tag = 'conversations';
const messageText = Type.String({ description: `At most ${limits.messageBytes} bytes of UTF-8.` });
export const unknown = ['UNKNOWN_USER', 'UNKNOWN_GROUP', 'NOT_A_MEMBER'] as const;

/** Where a message was put. */
const sent = {
  to: text,
  online: Type.Boolean({ description: 'Whether the receiver was online anywhere when the answer was made.' }),
  conversation: text,
  sequence,
  index: Type.Integer(),
  number: Type.Integer(),
  sentMs: time,
};

export const amendable = { conversation: text, sequence };
const reaction = Type.String({
  minLength: 1,
  maxLength: limits.reactionBytes,
  description: 'An emoji or a short word.',
});

export const messageChanges = {
  send: {
    scope: 'send',
    fields: {
      to: text,
      text: messageText,
      replyTo,
      thread,
      manner,
      receipt: Type.Optional(
        Type.Boolean({ description: 'Of a direct message: tell, when it is delivered.' }),
      ),
    },
    answer: sent,
    /** Native sessions are told of every delivery by an event. */
    lineFields: ['receipt'],
    http: {
      ...toConversation('messages', ['TOO_LONG', 'UNKNOWN_MESSAGE', 'TOO_MANY_PENDING', 'LIMIT_REACHED']),
      operationId: 'sendMessage',
      summary: 'Say something.',
      description: 'The answer comes when a majority of the nodes holds the message.',
    },
  },
  /** All chunks of the file are held by a majority, or this is refused. */
  'send-file': {
    scope: 'files',
    fields: {
      to: text,
      name: Type.String({ minLength: 1, maxLength: limits.fileNameBytes }),
      /** Media type. */
      type: Type.String({ maxLength: limits.fileTypeChars }),
      bytes: natural,
      manifest: hash,
      replyTo,
      thread,
    },
    answer: sent,
    http: {
      ...toConversation('files', [
        'UNKNOWN_UPLOAD',
        'UPLOAD_INCOMPLETE',
        'UNKNOWN_MESSAGE',
        'QUOTA_EXCEEDED',
        'LIMIT_REACHED',
      ]),
      operationId: 'sendFile',
      summary: 'Send a file that was uploaded.',
    },
  },
  'press-button': {
    scope: 'send',
    fields: { ...amendable, button: Type.String({ description: 'Its `id`.' }) },
    answer: sent,
    isExclusive: true,
    http: {
      ...toConversation('messages/:sequence/press', ['UNKNOWN_MESSAGE', 'UNKNOWN_HOOK']),
      operationId: 'pressButton',
      summary: 'Press a button of a bot’s message: replies with its label.',
    },
  },
  edit: amendment({
    scope: 'send',
    fields: { ...amendable, text: messageText },
    answer: amended,
    isExclusive: true,
    amend: ({ text: changed }, edited) =>
      new TextEncoder().encode(changed).length > limits.messageBytes
        ? 'TOO_LONG'
        : { kind: 'edit-message', message: edited, text: changed },
    http: {
      ...ofMessage('PATCH', '', ['TOO_LONG']),
      operationId: 'editMessage',
      summary: 'Another text for a message of one’s own.',
    },
  }),
  'delete-message': amendment({
    scope: 'send',
    fields: { ...amendable, reason },
    lineFields: ['reason'],
    answer: amended,
    isExclusive: true,
    amend: (request, deleted) => withReason({ kind: 'delete-message', message: deleted }, request.reason),
    http: {
      ...ofMessage('DELETE', ''),
      operationId: 'deleteMessage',
      without: ['reason'],
      summary: 'Delete a message of one’s own, or any in a group that one owns or moderates.',
    },
  }),
  react: amendment({
    scope: 'send',
    fields: { ...amendable, reaction, remove: Type.Optional(flag) },
    answer: amended,
    isExclusive: true,
    amend: ({ reaction: given, remove }, about) => ({
      kind: 'react',
      message: about,
      reaction: given,
      present: remove !== true,
    }),
    http: [
      {
        ...ofMessage('PUT', '/reactions/:reaction', ['TOO_LONG', 'TOO_MANY_REACTIONS']),
        operationId: 'react',
        summary: 'React to a message.',
        implied: { remove: false },
      },
      {
        ...ofMessage('DELETE', '/reactions/:reaction', ['TOO_LONG']),
        operationId: 'unreact',
        summary: 'Take a reaction back.',
        implied: { remove: true },
      },
    ],
  }),
} as const satisfies Record<string, Change>;

function toConversation<const Kind extends string>(kind: Kind, errors: readonly ErrorCode[]) {
  return {
    route: `POST /conversations/:conversation/${kind}`,
    tag,
    status: 201,
    errors: [...unknown, ...errors],
  } as const;
}

export function ofMessage<const Method extends 'GET' | 'PATCH' | 'PUT' | 'DELETE', const Rest extends string>(
  method: Method,
  rest: Rest,
  errors: readonly ErrorCode[] = [],
) {
  return {
    route: `${method} /conversations/:conversation/messages/:sequence${rest}`,
    tag,
    errors: [...unknown, 'UNKNOWN_MESSAGE', ...errors],
  } as const satisfies Partial<HttpRoute>;
}
