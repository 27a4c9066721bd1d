import { Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';
import { type Change, change, type Operation } from './operation.ts';
import {
  closed,
  flag,
  httpNamePage,
  namePage,
  positive,
  staleness,
  text,
  time,
  userName,
} from './schemas.ts';

const user = closed({ name: text, online: Type.Boolean() });
const users = { users: Type.Array(user) };
const contacts = { contacts: Type.Optional(flag), direct: Type.Optional(flag) };

const quietUntilMs = Type.Optional(
  Type.Integer({
    minimum: 0,
    maximum: Number.MAX_SAFE_INTEGER,
    description: 'Time at which "do not disturb" ends.',
  }),
);
const picture = Type.String({
  description: `PNG, JPEG or WebP in base64, at most ${limits.pictureChars} characters; empty: none.`,
});
/** Each is absent unless it is set. */
export const statusFields = {
  statusText: Type.Optional(text),
  statusEmoji: Type.Optional(text),
  quietUntilMs,
  picture: Type.Optional(Type.Integer({ description: 'Changes with the picture.' })),
};
const person = closed({ name: text, displayName: Type.Optional(text), ...statusFields });

export const peopleChanges = {
  'set-status': change({
    scope: 'send',
    fields: {
      text: Type.Optional(Type.String({ maxLength: limits.statusChars })),
      emoji: Type.Optional(text),
      quietUntilMs,
    },
    answer: {},
    command: (request) => ({ ...request, kind: 'set-status' }),
    http: {
      route: 'PATCH /account/status',
      operationId: 'setStatus',
      tag: 'people',
      summary: 'Set one’s status. An empty text, or 0, removes that part.',
      status: 204,
      errors: ['TOO_LONG'],
    },
  }),
  'set-picture': change({
    scope: 'login',
    fields: { picture },
    answer: {},
    command: (request) => ({ ...request, kind: 'set-picture' }),
    http: {
      route: 'PUT /account/picture',
      operationId: 'setPicture',
      tag: 'people',
      summary: 'Set or remove one’s picture.',
      status: 204,
      errors: ['BAD_PICTURE'],
    },
  }),
} as const satisfies Record<string, Change>;

export const peopleReads = {
  people: {
    scope: 'read',
    fields: {
      user: Type.Optional(userName),
      users: Type.Optional(
        Type.String({
          description: `Up to ${limits.peoplePerLookup} user names, separated by spaces. Unknown ones are left out.`,
        }),
      ),
      match: Type.Optional(
        Type.String({
          maxLength: limits.searchPatternChars,
          description: 'The beginning of a word in the user name or display name. Ignores case and accents.',
        }),
      ),
      /** Lists nobody if there are more accounts. The answer cannot carry a count: `joinLists` accepts a single key. */
      maxAccounts: Type.Optional(positive),
      ...namePage,
      ...staleness,
    },
    answer: { people: Type.Array(person) },
    http: {
      route: 'GET /people',
      operationId: 'people',
      tag: 'people',
      summary: 'Display names and statuses of all users by name, or of some.',
      errors: ['UNKNOWN_USER', 'TOO_LONG'],
      without: ['maxAccounts'],
      fields: httpNamePage,
    },
  },
  picture: {
    scope: 'read',
    fields: { user: userName, ...staleness },
    answer: { type: text, picture },
    http: {
      route: 'GET /people/:user/picture',
      operationId: 'picture',
      tag: 'people',
      summary: 'The picture of a user, with its media type.',
      errors: ['UNKNOWN_USER'],
    },
  },
  users: { scope: 'read', fields: staleness, answer: users },
  search: { scope: 'read', fields: { pattern: text, ...namePage, ...staleness }, answer: users },
  online: {
    scope: 'read',
    fields: staleness,
    answer: { online: Type.Array(closed({ name: text, sinceMs: time })) },
    http: {
      route: 'GET /presence',
      operationId: 'presence',
      tag: 'people',
      summary: 'Who is online anywhere in the cluster, by the time since which they are.',
      open: true,
      errors: ['AUTH_REQUIRED'],
    },
  },
  /**
   * To be told on this connection who comes and goes, and who is typing. `on` false: no more. `contacts`: only of those who share a small
   * conversation, or with `direct` a direct one.
   */
  watch: {
    scope: 'read',
    fields: { on: Type.Optional(flag), ...contacts, ...staleness },
    answer: { on: flag, ...contacts },
  },
} as const satisfies Record<string, Operation>;
