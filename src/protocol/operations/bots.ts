/** Access tokens and webhooks. */
import { Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';
import { type Change, change, type Operation } from './operation.ts';
import { closed, hash, mark, nullable, oneOf, positive, staleness, text, time } from './schemas.ts';

const id = { id: positive };

const hook = closed({
  ...id,
  direction: Type.Unsafe<'in' | 'out'>({ type: 'string', enum: ['in', 'out'] }),
  name: text,
  /** Address of its conversation, as its maker would write it. */
  to: text,
  /** Who made it. */
  by: text,
  /** Of an outgoing one. */
  url: nullable(text),
  createdMs: time,
  pending: Type.Integer({ description: 'Messages that wait to be sent.' }),
  failures: Type.Integer({ description: 'Failed attempts at the first of them, lately.' }),
  fault: Type.String({ description: 'What the newest attempt ended with; empty: well.' }),
  suspended: Type.Boolean(),
  answers: mark,
  command: Type.Optional(text),
});

const token = closed({
  ...id,
  name: text,
  scopes: Type.Array(text),
  createdMs: time,
  /** Null: when it is revoked. */
  expiresMs: nullable(time),
  usedMs: nullable(Type.Integer({ description: 'The hour of its last use.' })),
});

export const botChanges = {
  /** Whoever asks makes the token by chance and keeps it; asked again with the same hash it is the same token. */
  'create-token': {
    scope: 'login',
    fields: {
      /** One of each name. */
      name: text,
      hash,
      /** Separated by spaces. */
      scopes: text,
      /** Absent: until it is revoked. */
      lifetimeMs: Type.Optional(positive),
    },
    answer: { ...id, expiresMs: nullable(time) },
  },
  'revoke-token': change({
    scope: 'login',
    fields: id,
    answer: id,
    command: ({ id: revoked }) => ({ kind: 'revoke-token', token: revoked }),
    http: {
      route: 'DELETE /tokens/:id',
      operationId: 'revokeToken',
      tag: 'bots',
      summary: 'Revoke an access token: no node takes it any more, and what goes on in its name ends.',
      status: 204,
      errors: ['UNKNOWN_TOKEN', 'SCOPE_MISSING'],
      repeatable: false,
    },
  }),
  'create-hook': {
    scope: 'hooks',
    fields: {
      to: Type.String({
        maxLength: limits.emailChars,
        description: '`#` and a group of one’s own, or a user’s name.',
      }),
      name: Type.String({ minLength: 1, maxLength: limits.displayNameChars }),
      url: Type.Optional(
        Type.String({
          maxLength: limits.hookUrlChars,
          description: 'Where messages go. Without it they come in.',
        }),
      ),
      answers: Type.Optional(
        Type.Boolean({
          description: 'What `url` answers becomes a message. Implied by `command` and `form`.',
        }),
      ),
      command: Type.Optional(
        Type.String({ description: 'Only messages that begin with this slash command go to `url`.' }),
      ),
      description: Type.Optional(
        Type.String({ description: 'Of the command, for the list that people choose from.' }),
      ),
      form: Type.Optional(oneOf(['conclave', 'slack'], 'Of the requests to `url`. Default: `conclave`.')),
    },
    answer: {
      ...id,
      secret: Type.String({
        description:
          'Of the Standard Webhooks form (`whsec_…`): signs what goes out, opens or signs what comes in.',
      }),
      path: Type.Optional(
        Type.String({
          description:
            'After the address of any node: the URL to paste into another service. Keep it secret.',
        }),
      ),
    },
    http: {
      route: 'POST /hooks',
      operationId: 'createHook',
      tag: 'bots',
      summary: 'Make a webhook: for messages of a conversation to go to a URL, or to come in.',
      description:
        'Of a group its owner’s, of a direct conversation either side’s. Asked again it is the same one.',
      status: 201,
      errors: [
        'NAME_TAKEN',
        'BAD_DISPLAY_NAME',
        'LIMIT_REACHED',
        'SCOPE_MISSING',
        'UNKNOWN_USER',
        'UNKNOWN_GROUP',
        'NOT_A_MEMBER',
        'TOO_LONG',
      ],
    },
  },
  'remove-hook': change({
    scope: 'hooks',
    fields: id,
    answer: id,
    command: ({ id: removed }) => ({ kind: 'remove-hook', hook: removed }),
    http: {
      route: 'DELETE /hooks/:id',
      operationId: 'removeHook',
      tag: 'bots',
      summary: 'Remove a webhook.',
      status: 204,
      errors: ['UNKNOWN_HOOK', 'SCOPE_MISSING'],
      repeatable: false,
    },
  }),
  'resume-hook': change({
    scope: 'hooks',
    fields: id,
    answer: id,
    command: ({ id: resumed }) => ({ kind: 'resume-hook', hook: resumed }),
    http: {
      route: 'POST /hooks/:id/resume',
      operationId: 'resumeHook',
      tag: 'bots',
      summary: 'Let a suspended webhook go on where it stood.',
      status: 204,
      errors: ['UNKNOWN_HOOK', 'SCOPE_MISSING'],
      repeatable: false,
    },
  }),
} as const satisfies Record<string, Change>;

export const botReads = {
  tokens: {
    scope: 'login',
    fields: staleness,
    answer: { tokens: Type.Array(token) },
    http: {
      route: 'GET /tokens',
      operationId: 'listTokens',
      tag: 'bots',
      summary: 'One’s own access tokens, the oldest first.',
      errors: ['SCOPE_MISSING'],
      implied: { stale: false },
    },
  },
  commands: {
    scope: 'read',
    fields: { conversation: text, ...staleness },
    answer: { commands: Type.Array(closed({ name: text, description: text })) },
    http: {
      route: 'GET /conversations/:conversation/commands',
      operationId: 'commands',
      tag: 'bots',
      summary: 'The slash commands of a conversation, without their slash.',
      errors: ['UNKNOWN_USER', 'UNKNOWN_GROUP', 'NOT_A_MEMBER'],
    },
  },
  hooks: {
    scope: 'hooks',
    fields: staleness,
    answer: { hooks: Type.Array(hook) },
    http: {
      route: 'GET /hooks',
      operationId: 'listHooks',
      tag: 'bots',
      summary: 'One’s own webhooks, and those in groups that one owns.',
      errors: ['SCOPE_MISSING'],
      implied: { stale: false },
    },
  },
} as const satisfies Record<string, Operation>;
