/** How groups are described, who sees and moderates them, and how people are invited. */
import { Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';
import { answer, group, ofOwner } from './groups.ts';
import { type Change, change } from './operation.ts';
import { flag, userName } from './schemas.ts';

const scope = 'manage-groups';
const tag = 'groups';
const code = Type.String({ pattern: '^[0-9a-f]{32}$', description: '16 random bytes, made by the client.' });

export const groupAccessChanges = {
  'describe-group': change({
    scope,
    fields: {
      ...group,
      topic: Type.Optional(Type.String({ maxLength: limits.topicChars, description: 'One line.' })),
      description: Type.Optional(Type.String({ maxLength: limits.descriptionChars })),
    },
    answer,
    command: ({ group: name, ...texts }) => ({ ...texts, kind: 'describe-group', name }),
    http: {
      ...ofOwner('PATCH /groups/:group/description', ['TOO_LONG']),
      operationId: 'describeGroup',
      summary: 'Set the topic or the description of a group, as its owner or a moderator.',
    },
  }),
  'set-group-private': change({
    scope,
    fields: { ...group, private: flag },
    answer,
    command: ({ group: name, private: isPrivate }) => ({ kind: 'set-group-private', name, isPrivate }),
    http: {
      ...ofOwner('PUT /groups/:group/private'),
      operationId: 'setGroupPrivate',
      summary: 'Hide a group from all but its members, or show it, as its owner.',
    },
  }),
  'set-moderator': change({
    scope,
    fields: { ...group, user: userName, moderator: flag },
    answer,
    command: ({ group: name, user: member, moderator: isModerator }) => ({
      kind: 'set-moderator',
      name,
      member,
      isModerator,
    }),
    http: {
      ...ofOwner('PATCH /groups/:group/members/:user', ['UNKNOWN_USER', 'LIMIT_REACHED']),
      operationId: 'setModerator',
      summary: 'Make a member a moderator, or an ordinary member, as the owner.',
    },
  }),
  'create-group-link': {
    scope,
    fields: {
      ...group,
      code,
      days: Type.Optional(Type.Integer({ minimum: 1, maximum: 365, description: 'Default: 7.' })),
    },
    answer,
    http: {
      ...ofOwner('POST /groups/:group/links', ['LIMIT_REACHED']),
      operationId: 'createGroupLink',
      summary: 'Let everybody who has this code join, as the owner or a moderator.',
      status: 201,
    },
  },
  'revoke-group-links': change({
    scope,
    fields: group,
    answer,
    command: ({ group: name }) => ({ kind: 'revoke-group-links', name }),
    http: {
      ...ofOwner('DELETE /groups/:group/links'),
      operationId: 'revokeGroupLinks',
      summary: 'Revoke all invitation links of a group, as its owner or a moderator.',
      status: 204,
    },
  }),
  'join-by-link': {
    scope,
    fields: { conversation: answer.conversation, code },
    answer,
    http: {
      route: 'POST /group-links/join',
      operationId: 'joinByLink',
      tag,
      summary: 'Join a group with the code of an invitation link.',
      errors: ['INVITATION_INVALID', 'GROUP_FULL', 'TOO_MANY_GROUPS'],
    },
  },
  'open-conversation': {
    scope,
    fields: {
      users: Type.String({
        description: `2 to ${limits.unnamedMembers - 1} other users, separated by spaces.`,
      }),
    },
    answer,
    http: {
      route: 'POST /conversations',
      operationId: 'openConversation',
      tag: 'conversations',
      summary: 'Find or begin the conversation with exactly these people.',
      errors: ['UNKNOWN_USER', 'GROUP_FULL', 'TOO_MANY_GROUPS'],
    },
  },
} as const satisfies Record<string, Change>;
