import { flag, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { joinedGroup } from './group-rights.ts';

/** Notifies online members that a member has opened or closed the group. Changes no state. */
export const visitGroup = command({
  kind: 'visit-group',
  tag: 19,
  by: 'account',
  fields: { name: text, entering: flag('in', 'out') },
  apply(context, command) {
    const { actor } = context;
    const group = joinedGroup(context, command.name);
    if (typeof group === 'string') return reject(group);
    const { id, name } = group;
    const kind = command.entering ? 'member-entered' : 'member-exited';
    context.emit({ kind, group: id, name, account: actor.id, accountName: actor.name });
    return accept({ kind: 'group-visited', group: id, name });
  },
});
