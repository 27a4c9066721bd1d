import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { ownedGroup } from './group-rights.ts';

/** Deletes the group with its messages. Its cost grows with the group's members. */
export const deleteGroup = command({
  kind: 'delete-group',
  tag: 18,
  by: 'account',
  fields: { name: text },
  apply(context, command) {
    const group = ownedGroup(context, command.name);
    if (typeof group === 'string') return reject(group);
    const { id, name } = group;
    const members = new Set(group.members());
    context.tables.conversations.removeGroup(group);
    for (const member of members) context.tables.preferences.remove(member, id);
    context.tables.hooks.removeIn(id);
    context.emit({ kind: 'group-deleted', group: id, name, members });
    return accept({ kind: 'group-deleted', group: id, name });
  },
});
