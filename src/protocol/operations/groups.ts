/** `group` is a name, without the `#`. Without a password a group is open: anyone may join, and anyone sees its members. */
import { Type } from '@sinclair/typebox';
import type { ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { type Change, change, type HttpRoute, type Operation } from './operation.ts';
import {
  closed,
  flag,
  httpNamePage,
  mark,
  namePage,
  nullable,
  password,
  reason,
  staleness,
  text,
  time,
  userName,
  withReason,
} from './schemas.ts';

const groupName = Type.String({ minLength: 1, maxLength: limits.groupNameMaxChars });
export const group = { group: groupName };
const optionalPassword = Type.Optional(password);
const days = Type.Integer({
  minimum: 0,
  maximum: limits.keepDays,
  description: 'Messages are kept for so long, 0: for ever; left out: as the configuration says.',
});
/** `group` as it is spelt, or as it is called since. */
export const answer = { group: text, conversation: Type.String({ description: 'Its id.' }) };
const scope = 'manage-groups';
const tag = 'groups';
const unknown = ['UNKNOWN_GROUP', 'NOT_A_MEMBER'] as const;

export const groupChanges = {
  'create-group': {
    scope,
    fields: { ...group, password: optionalPassword, private: Type.Optional(flag) },
    answer,
    isExclusive: true,
    http: {
      route: 'POST /groups',
      operationId: 'createGroup',
      tag,
      summary: 'Make a group: open, with a password, or private.',
      status: 201,
      errors: ['BAD_GROUP_NAME', 'GROUP_TAKEN', 'TOO_MANY_GROUPS', 'TOO_LONG'],
    },
  },
  'join-group': {
    scope,
    fields: {
      ...group,
      password: optionalPassword,
      create: Type.Optional(Type.Boolean({ description: 'Make it, with this password, if there is none.' })),
    },
    answer,
    isExclusive: true,
    http: {
      route: 'POST /groups/:group/join',
      operationId: 'joinGroup',
      tag,
      summary: 'Join a group.',
      errors: [
        'UNKNOWN_GROUP',
        'BAD_GROUP_NAME',
        'GROUP_PASSWORD_WRONG',
        'ALREADY_MEMBER',
        'GROUP_FULL',
        'TOO_MANY_GROUPS',
        'TOO_LONG',
      ],
    },
  },
  'leave-group': change({
    scope,
    fields: { ...group, reason },
    lineFields: ['reason'],
    answer,
    command: ({ group: name, reason: why }) =>
      nameFault(name) ?? withReason({ kind: 'leave-group', name }, why),
    http: {
      route: 'POST /groups/:group/leave',
      operationId: 'leaveGroup',
      without: ['reason'],
      tag,
      summary: 'Leave a group.',
      errors: unknown,
    },
  }),
  /** A member's presence in the group, where a dialect has one: the others are told, membership stays. */
  'visit-group': change({
    scope: 'send',
    fields: { ...group, entering: flag },
    answer,
    command: ({ group: name, entering }) => nameFault(name) ?? { kind: 'visit-group', name, entering },
  }),
  'rename-group': change({
    scope,
    fields: { ...group, name: groupName, reason },
    lineFields: ['reason'],
    answer,
    command: ({ group: name, name: newName, reason: why }) =>
      nameFault(name) ?? nameFault(newName) ?? withReason({ kind: 'rename-group', name, newName }, why),
    http: {
      ...ofOwner('PATCH /groups/:group', ['BAD_GROUP_NAME', 'GROUP_TAKEN']),
      operationId: 'renameGroup',
      without: ['reason'],
      summary: 'Rename a group, as its owner.',
    },
  }),
  'set-group-password': {
    scope,
    fields: { ...group, password: optionalPassword },
    answer,
    isExclusive: true,
    http: {
      ...ofOwner('PUT /groups/:group/password', ['TOO_LONG']),
      operationId: 'setGroupPassword',
      summary: 'Set the password of a group, or open it, as its owner.',
    },
  },
  'set-group-retention': change({
    scope,
    fields: { ...group, days: Type.Optional(days) },
    answer,
    command: ({ group: name, days: kept }) =>
      nameFault(name) ?? { kind: 'set-group-retention', name, ageMs: ageOf(kept) },
    http: {
      ...ofOwner('PUT /groups/:group/retention'),
      operationId: 'setGroupRetention',
      summary: 'Say how long a group’s messages are kept, as its owner.',
    },
  }),
  'transfer-group': change({
    scope,
    fields: { ...group, user: userName },
    answer,
    command: ({ group: name, user: owner }) =>
      nameFault(name) ?? userFault(owner) ?? { kind: 'transfer-group', name, owner },
    http: {
      ...ofOwner('PUT /groups/:group/owner', ['UNKNOWN_USER']),
      operationId: 'transferGroup',
      summary: 'Hand a group to another member, as its owner.',
    },
  }),
  'add-member': change({
    scope,
    fields: { ...group, user: userName },
    answer,
    command: ({ group: name, user: member }) =>
      nameFault(name) ?? userFault(member) ?? { kind: 'add-member', name, member },
    http: {
      ...ofOwner('PUT /groups/:group/members/:user', [
        'UNKNOWN_USER',
        'ALREADY_MEMBER',
        'GROUP_FULL',
        'TOO_MANY_GROUPS',
      ]),
      operationId: 'addMember',
      summary: 'Add somebody to a group, as its owner, a moderator or an administrator.',
      status: 204,
    },
  }),
  'remove-member': change({
    scope,
    fields: { ...group, user: userName, reason },
    lineFields: ['reason'],
    answer,
    command: ({ group: name, user: member, reason: why }) =>
      nameFault(name) ?? userFault(member) ?? withReason({ kind: 'remove-member', name, member }, why),
    http: {
      ...ofOwner('DELETE /groups/:group/members/:user', ['UNKNOWN_USER']),
      operationId: 'removeMember',
      without: ['reason'],
      summary: 'Put somebody out of a group, as its owner or a moderator.',
      status: 204,
    },
  }),
  'delete-group': change({
    scope,
    fields: group,
    answer,
    command: ({ group: name }) => nameFault(name) ?? { kind: 'delete-group', name },
    http: {
      ...ofOwner('DELETE /groups/:group'),
      operationId: 'deleteGroup',
      summary: 'Delete a group and all that was said in it, as its owner.',
      status: 204,
    },
  }),
  /** Of the registry dialect, without an account. */
  'announce-group': {
    scope,
    fields: { ...group, host: text, port: Type.Integer({ minimum: 1, maximum: 65_535 }) },
    answer,
    isExclusive: true,
    isLineOnly: true,
  },
} as const satisfies Record<string, Change>;

const dayMs = 24 * 3_600_000;

/** Null: as the configuration says. */
function ageOf(keptDays: number | undefined): number | null {
  return keptDays === undefined ? null : Math.min(keptDays, limits.keepDays) * dayMs;
}

export function ofOwner<const Route extends HttpRoute['route']>(
  route: Route,
  errors: readonly ErrorCode[] = [],
) {
  return { route, tag, errors: [...unknown, ...errors] } as const;
}

function nameFault(name: string): ErrorCode | null {
  return name.length > limits.groupNameMaxChars ? 'BAD_GROUP_NAME' : null;
}

function userFault(name: string): ErrorCode | null {
  return name.length > limits.nameMaxChars ? 'UNKNOWN_USER' : null;
}

const groupEntry = closed({
  conversation: text,
  name: text,
  /** How many. Null, as `owner` and `createdMs`: hidden from who asks (`closed`, and not `joined`; or nobody is logged in). */
  members: nullable(Type.Integer()),
  closed: Type.Boolean({
    description: 'It has a password, and only its members see more than that it is there.',
  }),
  /** Who asks is in it. */
  joined: Type.Boolean(),
  /** Null also for one that was announced from elsewhere. */
  owner: nullable(text),
  address: nullable(closed({ host: text, port: Type.Integer() })),
  /** Of its own, on every node. */
  port: Type.Optional(Type.Integer()),
  keepDays: Type.Optional(days),
  private: mark,
  /** A conversation of several people, with a generated name. */
  unnamed: mark,
  topic: Type.Optional(text),
  description: Type.Optional(text),
  createdMs: nullable(time),
});
const member = closed({ name: text, online: Type.Boolean(), owner: Type.Boolean(), moderator: mark });

export const groupReads = {
  groups: {
    scope: 'read',
    fields: {
      group: Type.Optional(group.group),
      joined: Type.Optional(Type.Boolean({ description: 'True: only those that one is a member of.' })),
      ...namePage,
      ...staleness,
    },
    answer: { groups: Type.Array(groupEntry) },
    http: {
      route: 'GET /groups',
      operationId: 'groups',
      tag,
      summary: 'The groups by name, or one.',
      open: true,
      errors: ['AUTH_REQUIRED'],
      fields: httpNamePage,
    },
  },
  members: {
    scope: 'read',
    fields: { ...group, user: Type.Optional(userName), ...namePage, ...staleness },
    answer: { members: Type.Array(member) },
    http: {
      route: 'GET /groups/:group/members',
      operationId: 'members',
      tag,
      summary: 'Who is in a group, by name; with `user`, only that member.',
      errors: unknown,
      fields: httpNamePage,
    },
  },
} as const satisfies Record<string, Operation>;
