import { text } from '../../codecs/fields.ts';
import { purgeFormat } from '../../conversations/purges.ts';
import type { ConversationId } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, reject, type Tables } from '../context.ts';

/** Continues the deletion of a group. */
export const purgeGroup = command({
  kind: 'purge-group',
  tag: 168,
  since: purgeFormat,
  by: 'node',
  fields: { group: text },
  apply({ entry, tables }, { group }) {
    if (!tables.purges.groups.has(group)) return reject('UNKNOWN_GROUP');
    purgeSomeOfGroup(tables, group, entry.format);
    return accept({ kind: 'noted' });
  },
});

/** Releases some files of a deleted group, and records whether any are left. */
export function purgeSomeOfGroup({ files, purges }: Tables, group: ConversationId, format: number): void {
  const hasMore = files.releaseOldest(group, purges.perEntry(format));
  if (hasMore) purges.groups.put({ group });
  else purges.groups.delete(group);
}
