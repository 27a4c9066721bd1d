import { limits } from '../../../base/limits.ts';
import { accountKey } from '../../accounts/attempts.ts';
import { text } from '../../codecs/fields.ts';
import { foldName } from '../../names/names.ts';
import type { Account } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';
import { endMembership } from '../groups/group-rights.ts';
import { endSession } from '../sessions/end-session.ts';
import { endTokensOf } from '../tokens/revoke-token.ts';
import { purgeSomeOfAccount } from './purge-account.ts';

/** Guests use it to log out. */
export const deleteAccount = command({
  kind: 'delete-account',
  tag: 4,
  by: 'account',
  fields: { name: text },
  apply(context, command) {
    const { actor } = context;
    if (foldName(command.name) !== foldName(actor.name)) return reject('DENIED');
    removeAccount(context);
    return accept({ kind: 'account-deleted', account: actor.id, name: actor.name });
  },
});

/**
 * Deletes the actor's account with its sessions and cursors. Its messages stay for the other members. The name can be registered again, as
 * a new account.
 */
export function removeAccount(context: Context): void {
  const { actor, tables } = context;
  if (actor === null) return;
  for (const own of tables.sessions.of(actor.id)) {
    // Keep ended sessions: a retry of this request needs its answer, and a late retry of the registration must not recreate the account.
    if (!own.ended) endSession(context, own);
  }
  endTokensOf(context, actor.id);
  tables.files.cancelAll(actor.id);
  // Events must come in the same order on a restored node.
  for (const group of tables.conversations.groupsOf(actor.id).toSorted((a, b) => (a.id < b.id ? -1 : 1)))
    endMembership(context, group, actor, 'deleted');
  tables.conversations.leaveLobby(actor.id);
  tables.preferences.remove(actor.id, tables.conversations.lobby.id);
  purgeSomeOfAccount(context, actor.id);
  tables.profiles.remove(actor.id);
  tables.push.removeOf(actor.id);
  tables.hooks.removeOf(actor.id);
  tables.senders.remove(actor.id);
  tables.leases.delete(actor.id);
  tables.lastLogins.delete(actor.id);
  tables.keyedAnswers.removeOf(actor.id);
  tables.attempts.forget(accountKey(actor.id));
  tables.administrators.delete(actor.id);
  tables.disabled.delete(actor.id);
  tables.resets.delete(actor.id);
  tables.lastSeen.delete(String(actor.id));
  tables.identities.removeOf(actor.id);
  rememberUuid(context, actor);
  tables.accounts.remove(actor.id);
  context.emit({ kind: 'account-deleted', account: actor.id, name: actor.name });
}

/** Guests are excluded: there are too many, and exports do not contain them. */
function rememberUuid({ entry, tables: { tombstones } }: Context, { id, kind, uuid }: Account): void {
  const isKnown = tombstones.has(uuid);
  if (entry.format < 3 || kind === 'guest' || isKnown || tombstones.size >= limits.tombstones) return;
  tombstones.put({ uuid, account: id });
}
