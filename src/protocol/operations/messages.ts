/** `conversation` is an id, as messages name it; `to` and `with` are addresses: a user's name, `#` and a group's name, or `#lobby`. */
import { Type } from '@sinclair/typebox';
import type { ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { amendment, type Change, type HttpRoute, type Operation } from './operation.ts';
import {
  closed,
  flag,
  hash,
  mark,
  natural,
  nullable,
  oneOf,
  reason,
  sequence,
  staleness,
  text,
  time,
  userName,
  withReason,
} from './schemas.ts';

const tag = 'conversations';
const messageText = Type.String({ description: `At most ${limits.messageBytes} bytes of UTF-8.` });
const replyTo = Type.Optional(sequence);
const thread = Type.Optional(
  Type.Integer({
    minimum: 1,
    description: 'Sequence of the root of its thread, which is also its `replyTo`.',
  }),
);
const manner = Type.Optional(
  oneOf(['notice', 'action'], 'Bots do not answer a notice; an action reads `* ann waves`.'),
);
export const unknown = ['UNKNOWN_USER', 'UNKNOWN_GROUP', 'NOT_A_MEMBER'] as const;

const reactions = Type.Array(closed({ reaction: text, users: Type.Array(text) }));

const file = closed({
  id: Type.Integer({ description: 'For `/api/v1/files/{id}`.' }),
  name: Type.String({ description: 'As the sender wished.' }),
  type: text,
  bytes: Type.Integer(),
  /** What is fetched can be checked against it. */
  manifest: text,
});

/** A message as people see it. */
export const message = closed({
  conversation: text,
  sequence,
  index: Type.Integer({ description: 'Place in the log: orders messages of different conversations.' }),
  from: text,
  to: Type.String({ description: 'A user’s name, `#` and a group’s, or `#lobby`.' }),
  number: Type.Integer({
    description: 'Counts all that its sender has sent; 0 for a message older than that count.',
  }),
  replyTo,
  /** Of a file: one line that says so, for readers who know texts only. */
  text,
  file: Type.Optional(file),
  via: Type.Optional(Type.String({ description: 'Name of the webhook that it came in by.' })),
  buttons: Type.Optional(
    Type.Array(
      closed({ id: text, label: text, style: Type.Optional(oneOf(['primary', 'danger'], 'Absent: plain.')) }),
    ),
  ),
  sentMs: time,
  editedMs: Type.Optional(time),
  deleted: Type.Optional(Type.Literal(true)),
  reactions: Type.Optional(reactions),
  revision: Type.Optional(Type.Integer({ description: 'Of its newest amendment.' })),
  manner,
  pinned: mark,
  thread,
  replies: Type.Optional(
    closed(
      { count: Type.Integer(), last: sequence, lastMs: time, users: Type.Array(text) },
      { description: 'Of the root of a thread, with the first five who replied.' },
    ),
  ),
});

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

/** Of the newest amendment of the message, where nothing was left to change. */
const amended = {
  conversation: text,
  sequence,
  revision: Type.Integer({ description: 'Counts the amendments of a conversation.' }),
  index: Type.Integer(),
};

/** All of what changed, not the difference. A revision that a later one has replaced may be left out. */
export type AmendedEntry = {
  readonly conversation: string;
  /** Of the message. */
  readonly sequence: number;
  readonly revision: number;
  /** Log index: the same cursor as that of messages. */
  readonly index: number;
  readonly by: string;
  readonly amendedMs: number;
} & (
  | { readonly text: string; readonly editedMs: number }
  | { readonly deleted: true }
  | { readonly reactions: readonly { readonly reaction: string; readonly users: readonly string[] }[] }
);
const amendedEntry = Type.Unsafe<AmendedEntry>(
  closed({
    ...amended,
    by: text,
    amendedMs: time,
    text: Type.Optional(text),
    editedMs: Type.Optional(time),
    deleted: Type.Optional(Type.Literal(true)),
    reactions: Type.Optional(reactions),
  }),
);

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

export const preferences = closed({
  notify: oneOf(
    ['default', 'all', 'mentions', 'none'],
    '`default`: all in direct and unnamed conversations, else mentions and followed threads.',
  ),
  favourite: flag,
  section: Type.String({
    maxLength: limits.displayNameChars,
    description: 'Heading in the list; empty: none.',
  }),
  hiddenAt: Type.Integer({ minimum: 0, description: 'Hidden until the conversation reaches this sequence.' }),
  unreadFrom: Type.Integer({
    minimum: 0,
    description: 'Marked unread from this sequence on; 0: not marked.',
  }),
});

const conversation = closed({
  conversation: Type.String({ description: 'Its id.' }),
  kind: Type.Union([Type.Literal('direct'), Type.Literal('group'), Type.Literal('lobby')]),
  name: Type.String({ description: 'Its address.' }),
  firstSequence: Type.Optional(Type.Integer({ description: 'What is older is gone.' })),
  lastSequence: Type.Integer(),
  lastIndex: Type.Integer(),
  delivered: upTo('delivered'),
  read: upTo('read'),
  /** Messages behind the last one read or written by oneself, without replies in threads. */
  unread: Type.Integer(),
  firstUnread: Type.Optional(
    Type.Integer({ description: 'Sequence of the first of them, if it is not `read` + 1.' }),
  ),
  people: Type.Optional(Type.Array(text, { description: 'The others in an unnamed conversation.' })),
  preferences: Type.Optional(preferences),
  /** Null where nobody else is, and in a group of more than a hundred. */
  others: nullable(
    closed({ delivered: upTo('all others have got it'), read: upTo('all others have read it') }),
  ),
});

function upTo(what: string) {
  return Type.Integer({ description: `${what} up to this sequence` });
}

const pageLimit = Type.Integer({ minimum: 1, maximum: limits.historyMessages });
const httpPageLimit = Type.Optional(
  Type.Integer({ minimum: 1, maximum: 1_000, default: limits.historyDefaultMessages }),
);

export const messageReads = {
  /** One's own, with how far one got in each. */
  conversations: {
    scope: 'read',
    fields: staleness,
    answer: { conversations: Type.Array(conversation) },
    http: {
      route: 'GET /conversations',
      operationId: 'conversations',
      tag,
      summary: 'One’s own conversations, with what is unread; the one that was spoken in last comes first.',
    },
  },
  history: {
    scope: 'read',
    fields: {
      /** An address, or the id of a conversation: one with somebody who is gone has no address. */
      with: text,
      limit: pageLimit,
      before: Type.Optional(sequence),
      after: Type.Optional(natural),
      /** At that time or later. */
      since: Type.Optional(natural),
      ...staleness,
    },
    answer: { messages: Type.Array(message) },
    http: {
      route: 'GET /conversations/:conversation/messages',
      operationId: 'messages',
      tag,
      summary: 'What was said, oldest first.',
      description:
        'The newest `limit` below `before`; or, with `after` (a sequence) or `since` (a time), the first `limit` above. Fewer where they do not fit one answer: go on from the first or the last.',
      errors: unknown,
      fields: { limit: httpPageLimit, since: Type.Optional(time) },
    },
  },
  /** What has become of messages: the first `limit` amendments behind the revision `after`. */
  amendments: {
    scope: 'read',
    fields: {
      conversation: text,
      limit: pageLimit,
      after: Type.Optional(Type.Integer({ minimum: 0, description: 'A revision.' })),
      ...staleness,
    },
    answer: { amendments: Type.Array(amendedEntry) },
    http: {
      route: 'GET /conversations/:conversation/amendments',
      operationId: 'amendments',
      tag,
      summary: 'What has become of messages, in the order in which it did.',
      errors: [...unknown, 'UNKNOWN_MESSAGE'],
      fields: { limit: httpPageLimit },
    },
  },
  find: {
    scope: 'read',
    fields: {
      text: Type.String({
        maxLength: limits.messageBytes,
        description:
          'All these words; `"a phrase"` as it stands, `-word` not; the last word counts as a beginning. May be empty with any filter.',
      }),
      with: Type.Optional(Type.String({ maxLength: 320, description: 'Only in this conversation.' })),
      /** Only what this user wrote. */
      from: Type.Optional(userName),
      since: Type.Optional(Type.Integer({ minimum: 0, description: 'Sent at this time or later, in ms.' })),
      until: Type.Optional(Type.Integer({ minimum: 0, description: 'Sent before this time, in ms.' })),
      hasFile: Type.Optional(Type.Boolean({ description: 'True: only files.' })),
      limit: Type.Optional(Type.Integer({ minimum: 1, maximum: limits.findMessages })),
      before: Type.Optional(Type.Integer({ minimum: 1, description: '`next` of the answer before.' })),
      ...staleness,
    },
    answer: {
      messages: Type.Array(message),
      complete: Type.Boolean({ description: 'False while the index of this node lacks some of it.' }),
      next: nullable(Type.Integer({ description: '`before` of the next page.' })),
    },
    http: {
      route: 'GET /search',
      operationId: 'search',
      tag: 'search',
      summary: 'Messages that hold certain words, the newest first.',
      errors: [...unknown, 'TOO_LONG', 'BUSY', 'NOT_IMPLEMENTED'],
    },
  },
  /** In this conversation one is typing: those who watch are told. */
  typing: { scope: 'send', fields: { with: text, ...staleness }, answer: {} },
} as const satisfies Record<string, Operation>;
