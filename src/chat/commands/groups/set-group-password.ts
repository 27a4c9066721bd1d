import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { announceChange, groupPassword, hashError, ownedGroup } from './group-rights.ts';

/** Sets or removes the password. Members stay. */
export const setGroupPassword = command({
  kind: 'set-group-password',
  tag: 15,
  by: 'account',
  fields: { name: text, passwordHash: groupPassword },
  apply(context, { name, passwordHash }) {
    const group = ownedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    const error = hashError(passwordHash);
    if (error !== null) return reject(error);
    context.tables.conversations.changeGroup(group, (changed) => changed.setPassword(passwordHash));
    if (passwordHash !== null) context.tables.details.revokeLinks(group.id);
    announceChange(context, group, 'password');
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});
