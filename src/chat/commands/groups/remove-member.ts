import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { commentOf, reason, sinceReason } from '../reason.ts';
import { endMembership, moderatedGroup, moderates } from './group-rights.ts';

/** For the owner, who cannot be removed, and for moderators, who cannot remove each other. */
export const removeMember = command({
  kind: 'remove-member',
  tag: 141,
  since: sinceReason(1),
  by: 'account',
  shorter: [{ tag: 16, fields: ['name', 'member'] }],
  fields: { name: text, member: text, reason },
  apply(context, command) {
    const { actor, tables } = context;
    const group = moderatedGroup(context, command.name);
    if (typeof group === 'string') return reject(group);
    const member = tables.accounts.byName(command.member);
    if (member === undefined) return reject('UNKNOWN_USER');
    if (!group.includes(member.id)) return reject('NOT_A_MEMBER');
    if (member.id === group.owner) return reject('DENIED');
    if (actor.id !== group.owner && moderates(tables, group, member)) return reject('DENIED');
    endMembership(context, group, member, 'removed', { byName: actor.name, ...commentOf(command) });
    return accept({ kind: 'member-removed', group: group.id, name: group.name });
  },
});
