import { limits } from '../../../base/limits.ts';
import { list, text } from '../../codecs/fields.ts';
import type { Group } from '../../conversations/conversation.ts';
import type { Account } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';
import { makeGroup } from './create-group.ts';
import { hasMostGroups } from './group-rights.ts';

/** Finds the unnamed group of exactly the actor and these users, or creates it. */
export const openConversation = command({
  kind: 'open-conversation',
  tag: 139,
  since: 5,
  by: 'account',
  fields: { users: list(text) },
  apply(context, { users }) {
    const { actor, entry, tables } = context;
    const others = users.flatMap((name) => tables.accounts.byName(name) ?? []);
    if (others.length < users.length) return reject('UNKNOWN_USER');
    const byId = new Map([actor, ...others].map((account) => [account.id, account]));
    const members = [...byId.values()].sort((a, b) => a.id - b.id);
    if (members.length < 3) return reject('BAD_REQUEST');
    if (members.length > limits.unnamedMembers) return reject('GROUP_FULL');
    if (members.some(({ kind }) => kind === 'guest')) return reject('DENIED');
    // Several can match after people have left, and a restored node lists them in another order.
    const [known] = unnamedOf(context, actor)
      .filter(
        (group) => group.memberCount === members.length && members.every(({ id }) => group.includes(id)),
      )
      .sort((a, b) => b.lastIndex - a.lastIndex || (a.id < b.id ? -1 : 1));
    if (known !== undefined) return accept({ kind: 'group-joined', group: known.id, name: known.name });
    const hasTooMany = members.some(
      (member) => unnamedOf(context, member).length >= limits.unnamedPerAccount,
    );
    if (hasTooMany || hasMostGroups(context)) return reject('TOO_MANY_GROUPS');
    const group = makeGroup(context, generateName(context), null, null, null, 'unnamed');
    for (const { id } of members) tables.conversations.join(group, id, entry);
    return accept({ kind: 'group-created', group: group.id, name: group.name });
  },
});

function unnamedOf({ tables }: Context, { id }: Account): readonly Group[] {
  return tables.conversations.groupsOf(id).filter(({ visibility }) => visibility === 'unnamed');
}

/** A free name, by which line dialects and IRC address the group. */
export function generateName({ entry, tables }: Context): string {
  let number = entry.index;
  while (tables.conversations.groups.byName(`dm-${number}`) !== undefined) number += 1;
  return `dm-${number}`;
}
