/** Checks and changes that several group commands share. */

import { lobbyName } from '../../../base/addresses.ts';
import { limits } from '../../../base/limits.ts';
import { type Field, textOrNull } from '../../codecs/fields.ts';
import type { Group } from '../../conversations/conversation.ts';
import { foldName, isGroupName } from '../../names/names.ts';
import type { GroupField } from '../../vocabulary/change-types.ts';
import type { Attribution } from '../../vocabulary/group-types.ts';
import type { Account, RejectionCode } from '../../vocabulary/types.ts';
import type { Context, Tables } from '../context.ts';

/** An argon2id hash in PHC form has about a hundred. */
const maxHashChars = 512;

/** A retry has another salt: compare only whether there is a password. */
export const groupPassword: Field<string | null> = {
  ...textOrNull,
  texts: (hash) => [hash === null ? 'open' : 'closed'],
};

/** Why no new group can have this name; null if one can. */
export function nameError(tables: Tables, name: string): RejectionCode | null {
  if (!isGroupName(name)) return 'BAD_GROUP_NAME';
  const isTaken = foldName(name) === lobbyName || tables.conversations.groups.byName(name) !== undefined;
  return isTaken ? 'GROUP_TAKEN' : null;
}

export function hashError(passwordHash: string | null): RejectionCode | null {
  return passwordHash !== null && passwordHash.length > maxHashChars ? 'BAD_REQUEST' : null;
}

/** Why the account cannot join another group; null if it can. */
export function joinError(tables: Tables, account: Account): RejectionCode | null {
  const groups = tables.conversations
    .groupsOf(account.id)
    .filter(({ visibility }) => visibility !== 'unnamed');
  return groups.length >= limits.groupsPerAccount ? 'TOO_MANY_GROUPS' : null;
}

export function hasMostGroups({ entry, tables }: Context): boolean {
  return tables.conversations.groups.size >= (entry.format < 5 ? 10_000 : limits.groups);
}

/** The group, if the actor is a member. Reveals to others only that a public group exists. */
export function joinedGroup({ tables, actor }: Context, name: string): Group | RejectionCode {
  if (actor === null) return 'AUTH_REQUIRED';
  const group = tables.conversations.groups.visibleTo(actor.id, name);
  if (group === undefined) return 'UNKNOWN_GROUP';
  return group.includes(actor.id) ? group : 'NOT_A_MEMBER';
}

export function ownedGroup(context: Context, name: string): Group | RejectionCode {
  const group = joinedGroup(context, name);
  return typeof group === 'string' || group.owner === context.actor?.id ? group : 'DENIED';
}

export function moderatedGroup(context: Context<Account>, name: string): Group | RejectionCode {
  const group = joinedGroup(context, name);
  return typeof group === 'string' || moderates(context.tables, group, context.actor) ? group : 'DENIED';
}

/** True for the owner too. */
export function moderates(tables: Tables, group: Group, { id }: Account): boolean {
  return group.owner === id || tables.details.of(group.id).moderators.includes(id);
}

export function announceChange({ actor, emit }: Context<Account>, group: Group, field: GroupField): void {
  emit({
    kind: 'changed',
    change: { what: 'group', conversation: group.id, group: group.name, field, by: actor.id },
  });
}

/**
 * Removes a member. An owner's group passes to its first moderator, else to the member who joined first. A group without members is
 * deleted, unless another server hosts it or it has a port.
 */
export function endMembership(
  context: Context,
  group: Group,
  member: Account,
  reason: 'left' | 'removed' | 'deleted',
  attribution: Attribution = {},
): void {
  const { conversations, details, hooks, preferences } = context.tables;
  const { id, name } = group;
  const members = new Set([member.id]);
  conversations.leave(group, member.id);
  preferences.remove(member.id, id);
  // Neither a removed member nor one who could make links may keep a way back.
  if (reason === 'removed' || moderates(context.tables, group, member)) details.revokeLinks(id);
  details.removeModerator(id, member.id);
  context.emit({
    kind: 'member-left',
    group: id,
    name,
    account: member.id,
    accountName: member.name,
    reason,
    ...attribution,
  });
  if (group.memberCount === 0) {
    hooks.removeIn(id);
    if (group.address !== null || group.listenerPort !== null) return;
    conversations.removeGroup(group);
    context.emit({ kind: 'group-deleted', group: id, name, members });
    return;
  }
  if (group.owner === member.id) passOwnership(context, group);
  // A removed member must not keep posting through a webhook whose secret it knows.
  const isKept = context.entry.format >= 3 && reason !== 'removed' && group.owner !== null;
  if (isKept) hooks.transfer(id, member.id, group.owner);
  else hooks.removeIn(id, member.id);
}

function passOwnership(context: Context, group: Group): void {
  const { conversations, accounts, details } = context.tables;
  const [longest] = group.members();
  const [successor = longest] = details.of(group.id).moderators;
  const owner = successor === undefined ? undefined : accounts.byId(successor);
  if (owner === undefined) return;
  conversations.changeGroup(group, (changed) => changed.setOwner(owner.id));
  context.emit({
    kind: 'owner-changed',
    group: group.id,
    name: group.name,
    owner: owner.id,
    ownerName: owner.name,
  });
}
