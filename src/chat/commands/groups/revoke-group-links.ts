import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { moderatedGroup } from './group-rights.ts';

/** For the owner and moderators. */
export const revokeGroupLinks = command({
  kind: 'revoke-group-links',
  tag: 137,
  since: 5,
  by: 'account',
  fields: { name: text },
  apply(context, { name }) {
    const group = moderatedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    context.tables.details.revokeLinks(group.id);
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});
