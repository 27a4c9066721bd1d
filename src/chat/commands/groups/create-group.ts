import { oneOf, optional, text } from '../../codecs/fields.ts';
import { type Group, groupId } from '../../conversations/conversation.ts';
import type { GroupAddress, Visibility } from '../../vocabulary/group-types.ts';
import type { Account } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';
import { groupPassword, hashError, hasMostGroups, joinError, nameError } from './group-rights.ts';

/** The creator owns the group and is its first member. */
export const createGroup = command({
  kind: 'create-group',
  tag: 144,
  since: ({ visibility }) => (visibility === undefined ? 1 : 5),
  by: 'account',
  shorter: [{ tag: 10, fields: ['name', 'passwordHash'] }],
  fields: { name: text, passwordHash: groupPassword, visibility: optional('visibility', oneOf('private')) },
  apply(context, command) {
    const { actor, tables } = context;
    const error =
      nameError(tables, command.name) ?? hashError(command.passwordHash) ?? joinError(tables, actor);
    if (error !== null) return reject(error);
    if (hasMostGroups(context)) return reject('TOO_MANY_GROUPS');
    const group = makeGroup(context, command.name, actor, command.passwordHash, null, command.visibility);
    return accept({ kind: 'group-created', group: group.id, name: group.name });
  },
});

/** The caller has made all checks. */
export function makeGroup(
  context: Context,
  name: string,
  owner: Account | null,
  passwordHash: string | null,
  address: GroupAddress | null,
  visibility: Visibility = 'public',
): Group {
  const { tables, entry } = context;
  const id = groupId(entry.index);
  const group = tables.conversations.addGroup({
    id,
    name,
    owner: owner?.id ?? null,
    passwordHash,
    credential: 1,
    createdMs: entry.wallMs,
    address,
    alias: null,
    visibility,
    listenerPort: null,
    lastSequence: 0,
    lastIndex: 0,
  });
  if (owner !== null) tables.conversations.join(group, owner.id, entry);
  context.emit({ kind: 'group-created', group: id, name, by: owner?.id ?? null });
  return group;
}
