/** Reading conversations and messages. Ids and addresses are as in `messages.ts`. */

import { Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';
import { amendedEntry, message } from './message-entries.ts';
import { tag, unknown } from './messages.ts';
import type { Operation } from './operation.ts';
import {
  closed,
  flag,
  natural,
  nullable,
  oneOf,
  sequence,
  staleness,
  text,
  time,
  userName,
} from './schemas.ts';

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
    fields: {
      conversation: Type.Optional(Type.String({ description: 'Only the one with this id.' })),
      ...staleness,
    },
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
