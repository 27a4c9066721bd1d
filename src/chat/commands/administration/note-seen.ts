import { integer, list, record } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept } from '../context.ts';

/** When accounts were last online. Proposed by nodes, in batches. */
export const noteSeen = command({
  kind: 'note-seen',
  tag: 120,
  since: 4,
  by: 'node',
  fields: { accounts: list(record({ account: integer, seenMs: integer })) },
  apply({ tables }, { accounts }) {
    for (const seen of accounts) {
      const isNewer = seen.seenMs > (tables.lastSeen.get(String(seen.account))?.seenMs ?? 0);
      if (isNewer && tables.accounts.byId(seen.account) !== undefined) tables.lastSeen.put(seen);
    }
    return accept({ kind: 'noted' });
  },
});
