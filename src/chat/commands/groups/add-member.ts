import { limits } from '../../../base/limits.ts';
import { integer, text } from '../../codecs/fields.ts';
import type { Group } from '../../conversations/conversation.ts';
import type { Account, Result } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';
import { joinError, moderatedGroup } from './group-rights.ts';

/** For the owner and moderators, and for administrators who see the group. The member needs no password. */
export const addMember = command({
  kind: 'add-member',
  tag: 123,
  since: 4,
  by: 'account',
  fields: { name: text, member: text },
  apply(context, { name, member: memberName }) {
    const { actor, tables } = context;
    const isAdministrator = tables.administrators.has(actor.id);
    const group = isAdministrator
      ? (tables.conversations.groups.visibleTo(actor.id, name) ?? 'UNKNOWN_GROUP')
      : moderatedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    return admit(context, group, tables.accounts.byName(memberName));
  },
});

/** The same for an operator with the cluster key. Proposed by a node. */
export const admitMember = command({
  kind: 'admit-member',
  tag: 124,
  since: 4,
  by: 'node',
  fields: { name: text, account: integer },
  apply(context, { name, account }) {
    const { tables } = context;
    const group = tables.conversations.groups.visibleTo(null, name);
    return group === undefined
      ? reject('UNKNOWN_GROUP')
      : admit(context, group, tables.accounts.byId(account));
  },
});

export function admit(context: Context, group: Group, member: Account | undefined): Result {
  const { entry, tables } = context;
  if (member === undefined) return reject('UNKNOWN_USER');
  if (member.kind === 'guest' || group.visibility === 'unnamed') return reject('DENIED');
  if (group.includes(member.id)) return reject('ALREADY_MEMBER');
  const error = group.memberCount >= limits.groupMembers ? 'GROUP_FULL' : joinError(tables, member);
  if (error !== null) return reject(error);
  tables.conversations.join(group, member.id, entry);
  const { id, name } = group;
  context.emit({ kind: 'member-joined', group: id, name, account: member.id, accountName: member.name });
  return accept({ kind: 'group-changed', group: id, name });
}
