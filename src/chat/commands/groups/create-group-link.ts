import { limits } from '../../../base/limits.ts';
import { integer, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { moderatedGroup } from './group-rights.ts';

/** For the owner and moderators. `codeHash`: SHA-256 (hex) of the code. */
export const createGroupLink = command({
  kind: 'create-group-link',
  tag: 136,
  since: 5,
  by: 'account',
  fields: { name: text, codeHash: text, lifetimeMs: integer },
  apply(context, { name, codeHash, lifetimeMs }) {
    const { entry, tables } = context;
    const group = moderatedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    if (codeHash.length !== 64 || lifetimeMs > limits.invitationMs) return reject('BAD_REQUEST');
    const valid = tables.details.of(group.id).links.filter(({ untilMs }) => untilMs > entry.clusterMs);
    if (valid.length >= limits.linksPerGroup) return reject('LIMIT_REACHED');
    tables.details.change(group.id, {
      links: [...valid, { codeHash, untilMs: entry.clusterMs + lifetimeMs }],
    });
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});
