import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { admit } from './add-member.ts';

/** A link replaces the group's password. It also succeeds for a member, who may open it twice. */
export const joinByLink = command({
  kind: 'join-by-link',
  tag: 138,
  since: 5,
  by: 'account',
  fields: { conversation: text, codeHash: text },
  apply(context, { conversation, codeHash }) {
    const { actor, entry, tables } = context;
    const group = tables.conversations.byId(conversation);
    if (group?.kind !== 'group') return reject('INVITATION_INVALID');
    if (group.includes(actor.id)) return accept({ kind: 'group-joined', group: group.id, name: group.name });
    const { links } = tables.details.of(conversation);
    const isValid = links.some((link) => link.codeHash === codeHash && link.untilMs > entry.clusterMs);
    return isValid ? admit(context, group, actor) : reject('INVITATION_INVALID');
  },
});
