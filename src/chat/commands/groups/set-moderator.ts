import { limits } from '../../../base/limits.ts';
import { flag, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { announceChange, ownedGroup } from './group-rights.ts';

/** For the owner. */
export const setModerator = command({
  kind: 'set-moderator',
  tag: 135,
  since: 5,
  by: 'account',
  fields: { name: text, member: text, isModerator: flag() },
  apply(context, { name, member: memberName, isModerator }) {
    const { accounts, details } = context.tables;
    const group = ownedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    const member = accounts.byName(memberName);
    if (member === undefined) return reject('UNKNOWN_USER');
    if (!group.includes(member.id)) return reject('NOT_A_MEMBER');
    const others = details.of(group.id).moderators.filter((account) => account !== member.id);
    if (isModerator && others.length >= limits.moderatorsPerGroup) return reject('LIMIT_REACHED');
    details.change(group.id, { moderators: isModerator ? [...others, member.id] : others });
    if (!isModerator) details.revokeLinks(group.id);
    announceChange(context, group, 'moderators');
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});
