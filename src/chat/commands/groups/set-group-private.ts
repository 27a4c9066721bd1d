import { flag, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { announceChange, ownedGroup } from './group-rights.ts';

/** For the owner. Members stay. */
export const setGroupPrivate = command({
  kind: 'set-group-private',
  tag: 134,
  since: 5,
  by: 'account',
  fields: { name: text, isPrivate: flag() },
  apply(context, { name, isPrivate }) {
    const group = ownedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    // A port would show the group to everybody who connects.
    if (isPrivate && group.listenerPort !== null) return reject('DENIED');
    if (isPrivate && group.visibility === 'public') context.tables.details.revokeLinks(group.id);
    context.tables.conversations.changeGroup(group, (changed) =>
      changed.setVisibility(isPrivate ? 'private' : 'public'),
    );
    announceChange(context, group, 'private');
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});
