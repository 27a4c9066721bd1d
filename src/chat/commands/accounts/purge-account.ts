import { integer } from '../../codecs/fields.ts';
import { directConversationId } from '../../conversations/conversation.ts';
import { purgeFormat } from '../../conversations/purges.ts';
import type { AccountId } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';

/** Continues the deletion of an account. */
export const purgeAccount = command({
  kind: 'purge-account',
  tag: 167,
  since: purgeFormat,
  by: 'node',
  fields: { account: integer },
  apply(context, { account }) {
    if (!context.tables.purges.accounts.has(account)) return reject('UNKNOWN_USER');
    purgeSomeOfAccount(context, account);
    return accept({ kind: 'noted' });
  },
});

/** Removes a deleted account from some of its threads and direct conversations, and records whether any are left. */
export function purgeSomeOfAccount(context: Context, account: AccountId): void {
  const { conversations, preferences, purges, senders, threads } = context.tables;
  const count = purges.perEntry(context.entry.format);
  const followsMore = threads.removeFollower(account, count);
  for (const partner of conversations.leaveDirects(account, count)) {
    const id = directConversationId(account, partner);
    senders.forgetConversation(id);
    preferences.remove(account, id);
    if (conversations.knownDirect(account, partner) === undefined)
      context.emit({ kind: 'direct-deleted', conversation: id });
  }
  if (followsMore || conversations.hasDirects(account)) purges.accounts.put({ account });
  else purges.accounts.delete(account);
}
