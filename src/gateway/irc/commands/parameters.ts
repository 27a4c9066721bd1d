/** Resolves the parameters of commands, as far as the user may see what they name. */
import { groupNameIn } from '../../../base/addresses.ts';
import { CodedError } from '../../../base/errors.ts';
import { foldName } from '../../../chat/names/names.ts';
import type { Account } from '../../../chat/vocabulary/types.ts';
import type { ConversationView, GroupView } from '../../../chat/vocabulary/view.ts';
import { ircLimits } from '../../../protocol/irc/features.ts';
import { addressOfTarget } from '../../../protocol/irc/identifiers.ts';
import { stripFormatting, truncate } from '../../../protocol/irc/text.ts';
import { preparedName } from '../../requests/name-preparation.ts';
import { type Channel, channelOf, lobby } from '../channel-lines.ts';
import { supportsIrcFields } from '../device-cursors.ts';
import { NumericError } from '../refusals.ts';
import type { User } from '../user.ts';

export function isLobby(target: string): boolean {
  return foldName(target) === lobby.name;
}

export function findGroup({ network, account }: User, target: string): GroupView | undefined {
  return network.view.groupFor(account.id, groupNameIn(target) ?? '');
}

/** Outsiders of a group with a password learn only that it exists. */
export function isReadable({ account }: User, group: GroupView): boolean {
  return group.passwordHash === null || group.includes(account.id);
}

/** A channel whose topic and members the user may see. */
export function findChannel(user: User, target: string): Channel | undefined {
  if (isLobby(target)) return lobby;
  const group = findGroup(user, target);
  return group !== undefined && isReadable(user, group) ? channelOf(user.network, group) : undefined;
}

export function requireOwnGroup(user: User, target: string): GroupView {
  if (isLobby(target)) throw new NumericError('notOperator', [target], 'The lobby has no owner');
  const group = findGroup(user, target);
  if (group === undefined) throw new NumericError('noSuchChannel', [target]);
  if (!group.includes(user.account.id)) throw new NumericError('notOnChannel', [target]);
  return group;
}

export function requireAccount({ network }: User, nick: string): Account {
  const account = network.directory.find(nick);
  if (account === undefined) throw new NumericError('noSuchNick', [nick]);
  return account;
}

export function requireMember(user: User, group: GroupView, nick: string): Account {
  const account = requireAccount(user, nick);
  if (!group.includes(account.id)) throw new NumericError('userNotInChannel', [nick, `#${group.name}`]);
  return account;
}

/** Null: it has no messages yet. Undefined: it cannot exist, or the user takes no part. */
export async function findConversation(
  { network, account }: User,
  target: string,
): Promise<ConversationView | null | undefined> {
  // The history reader would take it for an id.
  if (target.includes(':')) return undefined;
  try {
    return await network.service.history.conversation(account.id, preparedName(addressOfTarget(target)));
  } catch (error) {
    if (error instanceof CodedError) return undefined;
    throw error;
  }
}

/** Shortened as ISUPPORT announces. */
export function commentOf(text = ''): string {
  return truncate(stripFormatting(text).replace(/\p{Cc}/gu, ' '), ircLimits.commentBytes);
}

/** The `reason` field of a request. */
export function reasonOf({ network }: User, text: string | undefined): { readonly reason?: string } {
  const reason = commentOf(text);
  return reason !== '' && supportsIrcFields(network.view) ? { reason } : {};
}
