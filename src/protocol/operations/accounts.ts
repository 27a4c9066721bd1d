import { Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';
import { type Change, change, type Operation } from './operation.ts';
import { statusFields } from './people.ts';
import {
  nullable,
  password,
  sessionName,
  sessionSecret,
  staleness,
  text,
  time,
  userName,
} from './schemas.ts';

const displayName = Type.String({ maxLength: 4 * limits.displayNameChars });
const email = Type.String({ maxLength: limits.emailChars });
const user = { user: text };

export const accountChanges = {
  register: {
    scope: 'any',
    fields: {
      user: userName,
      password,
      displayName: Type.Optional(displayName),
      email: Type.Optional(email),
      invitation: Type.Optional(
        Type.String({ maxLength: 256, description: 'Where registration is by invitation.' }),
      ),
    },
    answer: user,
    isExclusive: true,
  },
  login: {
    scope: 'any',
    fields: {
      /** The name or the e-mail address. */
      user: text,
      password: text,
      /** An earlier session of this program, with its secret: it ends as this one begins. */
      previous: Type.Optional(sessionName),
      previousSecret: Type.Optional(sessionSecret),
    },
    answer: user,
    isExclusive: true,
  },
  /** With a code that an administrator has made. Ends everything that is logged in as the account. */
  'reset-password': {
    scope: 'any',
    fields: { code: Type.String({ minLength: 1, maxLength: 256 }), password },
    answer: user,
    isExclusive: true,
  },
  /** As somebody without a password, for as long as a connection of the session lives. */
  'enter-guest': { scope: 'any', fields: user, answer: null, isExclusive: true },
  /** As whoever has this secret, a random UUID of version 4 that its owner made: a new account where there is none. */
  'enter-bearer': {
    scope: 'any',
    fields: { secret: text, invitation: Type.Optional(text) },
    answer: null,
    isExclusive: true,
  },
  /** As the account whose access token this is, within its scopes. */
  'enter-token': { scope: 'any', fields: { token: text }, answer: null, isExclusive: true },
  'change-password': {
    scope: 'login',
    /** Without the current password it is refused. */
    fields: { current: Type.Optional(text), password },
    answer: {},
    isExclusive: true,
    http: {
      route: 'PUT /account/password',
      operationId: 'changePassword',
      tag: 'accounts',
      summary: 'Change the password. Ends all other sessions.',
      status: 204,
      errors: ['WEAK_PASSWORD', 'TOO_LONG'],
      fields: { current: password },
    },
  },
  'set-profile': change({
    scope: 'login',
    /** Null takes away; absent leaves as it is. */
    fields: { displayName: Type.Optional(nullable(displayName)), email: Type.Optional(nullable(email)) },
    answer: {},
    command: ({ displayName: shown, email: own }) => ({
      kind: 'set-profile',
      ...(shown === undefined ? {} : { displayName: shown }),
      ...(own === undefined ? {} : { email: own }),
    }),
  }),
  logout: change({
    scope: 'any',
    fields: {},
    answer: {},
    isExclusive: true,
    command: () => ({ kind: 'logout' }),
  }),
  delete: change({
    scope: 'login',
    fields: user,
    answer: user,
    isExclusive: true,
    command: ({ user: name }) =>
      name.length > limits.nameMaxChars ? 'DENIED' : { kind: 'delete-account', name },
  }),
} as const satisfies Record<string, Change>;

const profile = {
  user: text,
  displayName: nullable(text),
  email: nullable(text),
  uuid: Type.String({ description: 'For other systems; never changes.' }),
  createdMs: time,
  ...statusFields,
};

export const accountReads = {
  profile: {
    scope: 'any',
    fields: staleness,
    answer: profile,
    http: {
      route: 'GET /account',
      operationId: 'ownAccount',
      tag: 'accounts',
      summary: 'One’s own profile.',
    },
  },
} as const satisfies Record<string, Operation>;
