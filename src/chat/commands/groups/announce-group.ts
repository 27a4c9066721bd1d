import { integer, record, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { makeGroup } from './create-group.ts';
import { hasMostGroups, nameError } from './group-rights.ts';

/** Maximum length of a DNS name. */
const maxHostChars = 253;

/**
 * Registers a group that another server hosts, for the registry dialect. Needs no account; the gateway decides who may. The group has no
 * owner and stays when its last member leaves.
 */
export const announceGroup = command({
  kind: 'announce-group',
  tag: 11,
  by: 'anybody',
  fields: { name: text, address: record({ host: text, port: integer }) },
  apply(context, { name, address }) {
    const { conversations } = context.tables;
    const known = conversations.groups.byName(name);
    if (known?.address?.host === address.host && known.address.port === address.port) {
      return accept({ kind: 'group-announced', group: known.id, name: known.name });
    }
    const error = nameError(context.tables, name);
    if (error !== null) return reject(error);
    const isAddress = /^[\x21-\x7e]+$/.test(address.host) && address.port >= 1 && address.port <= 65_535;
    if (!isAddress || address.host.length > maxHostChars) return reject('BAD_REQUEST');
    if (hasMostGroups(context)) return reject('TOO_MANY_GROUPS');
    const group = makeGroup(context, name, null, null, address);
    return accept({ kind: 'group-announced', group: group.id, name: group.name });
  },
});
