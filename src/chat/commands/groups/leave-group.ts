import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { commentOf, reason, sinceReason } from '../reason.ts';
import { endMembership, joinedGroup } from './group-rights.ts';

export const leaveGroup = command({
  kind: 'leave-group',
  tag: 140,
  since: sinceReason(1),
  by: 'account',
  shorter: [{ tag: 13, fields: ['name'] }],
  fields: { name: text, reason },
  apply(context, command) {
    const { actor } = context;
    const group = joinedGroup(context, command.name);
    if (typeof group === 'string') return reject(group);
    const { id, name } = group;
    endMembership(context, group, actor, 'left', commentOf(command));
    return accept({ kind: 'group-left', group: id, name });
  },
});
