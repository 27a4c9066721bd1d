import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { commentOf, reason, sinceReason } from '../reason.ts';
import { nameError, ownedGroup } from './group-rights.ts';

/** The new name may differ only in case, or be the group's alias. */
export const renameGroup = command({
  kind: 'rename-group',
  tag: 142,
  since: sinceReason(1),
  by: 'account',
  shorter: [{ tag: 14, fields: ['name', 'newName'] }],
  fields: { name: text, newName: text, reason },
  apply(context, command) {
    const { name, newName } = command;
    const { actor, tables } = context;
    const group = ownedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    const error = nameError(tables, newName);
    const isOwnName = error === 'GROUP_TAKEN' && tables.conversations.groups.byName(newName) === group;
    if (error !== null && !isOwnName) return reject(error);
    const oldName = group.name;
    tables.conversations.changeGroup(group, (changed) => changed.setName(newName));
    context.emit({
      kind: 'group-renamed',
      group: group.id,
      name: newName,
      oldName,
      byName: actor.name,
      ...commentOf(command),
    });
    return accept({ kind: 'group-changed', group: group.id, name: newName });
  },
});
