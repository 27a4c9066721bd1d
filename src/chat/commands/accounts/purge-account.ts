import { integer } from '../../codecs/fields.ts';
import { directConversationId } from '../../conversations/conversation.ts';
import { purgeFormat } from '../../conversations/purges.ts';
import type { AccountId } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, reject, type Tables } from '../context.ts';

/** Continues the deletion of an account. */
export const purgeAccount = command({
  kind: 'purge-account',
  tag: 167,
  since: purgeFormat,
  by: 'node',
  fields: { account: integer },
  apply({ entry, tables }, { account }) {
    if (!tables.purges.accounts.has(account)) return reject('UNKNOWN_USER');
    purgeSomeOfAccount(tables, account, entry.format);
    return accept({ kind: 'noted' });
  },
});

/** Removes a deleted account from some of its threads and direct conversations, and records whether any are left. */
export function purgeSomeOfAccount(tables: Tables, account: AccountId, format: number): void {
  const { conversations, preferences, purges, senders, threads } = tables;
  const count = purges.perEntry(format);
  const followsMore = threads.removeFollower(account, count);
  for (const partner of conversations.leaveDirects(account, count)) {
    const id = directConversationId(account, partner);
    senders.forgetConversation(id);
    preferences.remove(account, id);
  }
  if (followsMore || conversations.hasDirects(account)) purges.accounts.put({ account });
  else purges.accounts.delete(account);
}
