import { limits } from '../../../base/limits.ts';
import { importedRecord } from '../../codecs/import-codec.ts';
import { groupId } from '../../conversations/conversation.ts';
import { bearerName, foldName, formatOfName, isName, isPreparedName } from '../../names/names.ts';
import { isDisplayName, isEmail } from '../../names/profile-fields.ts';
import { isUuid } from '../../names/uuid.ts';
import type { ImportedMembership, ImportRecord, RecordOf } from '../../vocabulary/import-types.ts';
import type { Account, MembershipData, RejectionCode, Result } from '../../vocabulary/types.ts';
import { firstCredential } from '../accounts/new-account.ts';
import { command } from '../command.ts';
import { type Context, reject, type Tables } from '../context.ts';
import { hashError, hasMostGroups, nameError } from '../groups/group-rights.ts';
import { importOrigin, importPost, importRevision, importSeen, originError } from './import-foreign.ts';
import { importAmended, importFile, importKept, importMessage, importReceipt } from './import-messages.ts';
import {
  importDetails,
  importPin,
  importPreferences,
  importProfile,
  importThread,
} from './import-settings.ts';
import { imported } from './imported.ts';

/** Applies a record of an import. A record that exists already changes nothing. */
export const importRecord = command({
  kind: 'import',
  tag: 100,
  since: ({ record }) => sinceFormat(record),
  by: 'node',
  fields: { record: importedRecord },
  apply(context, { record }) {
    switch (record.kind) {
      case 'account':
        return importAccount(context, record);
      case 'deleted-account':
        return importDeletedAccount(context, record);
      case 'group':
        return importGroup(context, record);
      case 'direct':
        return importDirect(context, record);
      case 'member':
        return importMember(context, record);
      case 'message':
        return importMessage(context, record);
      case 'file':
        return importFile(context, record);
      case 'kept':
        return importKept(context, record);
      case 'amended':
        return importAmended(context, record);
      case 'receipt':
        return importReceipt(context, record);
      case 'profile':
        return importProfile(context, record);
      case 'details':
        return importDetails(context, record);
      case 'pin':
        return importPin(context, record);
      case 'thread':
        return importThread(context, record);
      case 'preferences':
        return importPreferences(context, record);
      case 'origin':
        return importOrigin(context, record);
      case 'post':
        return importPost(context, record);
      case 'revision':
        return importRevision(context, record);
      case 'seen':
        return importSeen(context, record);
    }
  },
});

/** Format that introduced the record's kind or one of its fields. */
function sinceFormat(record: ImportRecord): number {
  switch (record.kind) {
    case 'file':
    case 'amended':
    case 'kept':
      return 2;
    case 'message':
      if (record.inThread === true || record.stepsBack === true || 'manner' in record.body) return 5;
      return record.body.kind === 'file' || record.body.via !== undefined ? 2 : 1;
    case 'group':
      if (record.visibility !== undefined || record.origin !== undefined) return 5;
      return record.alias === undefined ? 1 : 3;
    case 'account':
      return record.accountKind === 'member' && (isName(record.name) || isPreparedName(record.name))
        ? formatOfName(record.name)
        : 1;
    case 'deleted-account':
    case 'direct':
    case 'member':
    case 'receipt':
      return 1;
    default:
      return 5;
  }
}

/** The account may still exist here, from an older import. */
function importDeletedAccount({ tables, entry }: Context, { uuid }: RecordOf<'deleted-account'>): Result {
  const { accounts, tombstones } = tables;
  const known = tombstones.get(uuid)?.account ?? (entry.format < 3 ? undefined : accounts.idOfUuid(uuid));
  if (known !== undefined) return imported(known, null);
  if (!isUuid(uuid)) return reject('BAD_REQUEST');
  if (tombstones.size >= limits.tombstones) return reject('LIMIT_REACHED');
  tombstones.put({ uuid, account: entry.index });
  return imported(entry.index, null);
}

/** A deleted account is restored under its old id, with its messages and conversations. */
function importAccount(context: Context, record: RecordOf<'account'>): Result {
  const { accounts, purges, senders, tombstones } = context.tables;
  const { accountKind, sent, name, uuid, displayName, email, passwordHash, createdMs } = record;
  const { index, format } = context.entry;
  const known = accounts.byName(name);
  if (known !== undefined) {
    if (known.uuid !== uuid) return reject('NAME_TAKEN');
    // A newer export contains later messages: do not reuse their numbers.
    if (format >= 3 && sent > senders.sentBy(known.id)) senders.startAt(known.id, sent);
    return imported(known.id, null);
  }
  const error = accountError(context, record);
  if (error !== null) return reject(error);
  const former = format < 3 ? undefined : tombstones.get(uuid)?.account;
  const returns = former !== undefined && accounts.byId(former) === undefined;
  const id = returns ? former : index;
  // Higher than all earlier credentials of this id.
  const credential = returns ? index : firstCredential;
  const kept = { name, uuid, displayName, email, passwordHash, createdMs };
  const account: Account = { id, kind: accountKind, credential, ...kept };
  accounts.add(account);
  // It keeps the conversations and threads from which it was not removed yet.
  purges.accounts.delete(id);
  senders.startAt(id, sent);
  context.emit({ kind: 'account-registered', account: id, name });
  return imported(id, null);
}

function accountError({ entry, tables }: Context, record: RecordOf<'account'>): RejectionCode | null {
  const { accountKind, name, uuid, displayName, email, passwordHash } = record;
  const isValidName =
    accountKind === 'bearer'
      ? /^[0-9a-f]{64}$/.test(passwordHash) && name === bearerName(passwordHash)
      : (isName(name) || isPreparedName(name)) && formatOfName(name) <= entry.format;
  if (!isValidName) return 'BAD_NAME';
  if (passwordHash.length > limits.passwordHashChars || !isUuid(uuid)) return 'BAD_REQUEST';
  if (displayName !== null && !isDisplayName(displayName)) return 'BAD_DISPLAY_NAME';
  if (email !== null && !isEmail(email)) return 'BAD_EMAIL';
  return email !== null && tables.accounts.byEmail(email) !== undefined ? 'EMAIL_TAKEN' : null;
}

/** A group with the same name and creation time is the same group. Its owner may join later. */
function importGroup(context: Context, record: RecordOf<'group'>): Result {
  const { tables, entry } = context;
  const { name, owner, passwordHash, createdMs, address, origin, visibility = 'public' } = record;
  const { conversations, accounts } = tables;
  const known = conversations.groups.byName(name);
  if (known !== undefined) {
    const isSame = known.folded === foldName(name) && known.createdMs === createdMs;
    // What was written in private must not reach a group that is public here.
    const wouldReveal = visibility !== 'public' && known.visibility === 'public';
    return isSame && !wouldReveal ? imported(null, known.id) : reject('GROUP_TAKEN');
  }
  const error =
    nameError(tables, name) ??
    hashError(passwordHash) ??
    (origin === undefined ? null : originError(context, origin));
  if (error !== null) return reject(error);
  if (owner !== null && accounts.byId(owner) === undefined) return reject('UNKNOWN_USER');
  if (hasMostGroups(context)) return reject('TOO_MANY_GROUPS');
  const id = groupId(entry.index);
  const alias = freeAlias(tables, record);
  const data = { id, name, alias, owner, passwordHash, credential: 1, createdMs, address, visibility };
  conversations.addGroup({ ...data, listenerPort: null, lastSequence: 0, lastIndex: 0 });
  if (origin !== undefined) tables.imports.link({ origin, account: 0, conversation: id, members: [] });
  return imported(null, id);
}

/** The alias, unless it is taken. */
function freeAlias(tables: Tables, { name, alias }: RecordOf<'group'>): string | null {
  if (alias === undefined || foldName(alias) === foldName(name)) return null;
  return nameError(tables, alias) === null ? alias : null;
}

function importDirect({ tables, entry }: Context, { ends, places }: RecordOf<'direct'>): Result {
  const { conversations, accounts } = tables;
  const [a, b] = ends;
  const known = conversations.knownDirect(a, b);
  if (known !== undefined) {
    const isBack = ({ account }: ImportedMembership): boolean =>
      ends.includes(account) && !known.includes(account) && accounts.byId(account) !== undefined;
    for (const place of entry.format < 3 ? [] : places) {
      if (isBack(place)) conversations.returnTo(known, directMembershipOf(place));
    }
    return imported(null, known.id);
  }
  const members = places.map(({ account }) => account);
  const isValid =
    members.length > 0 &&
    new Set(members).size === members.length &&
    members.every((account) => ends.includes(account) && accounts.byId(account) !== undefined);
  if (!isValid) return reject('UNKNOWN_USER');
  return imported(null, conversations.openDirect(a, b, places.map(directMembershipOf)).id);
}

function importMember(context: Context, { conversation: id, place }: RecordOf<'member'>): Result {
  const { conversations, accounts } = context.tables;
  const conversation = conversations.byId(id);
  if (conversation === undefined || conversation.kind === 'direct') return reject('UNKNOWN_GROUP');
  if (accounts.byId(place.account) === undefined) return reject('UNKNOWN_USER');
  if (conversation.membership(place.account) === undefined) {
    const isFull = conversation.kind === 'group' && conversation.memberCount >= limits.groupMembers;
    if (isFull) return reject('GROUP_FULL');
    conversations.enter(conversation, { ...membershipOf(place), joinedIndex: context.entry.index });
  }
  return imported(null, id);
}

function membershipOf({ singles, ...membership }: ImportedMembership): MembershipData {
  return { ...membership, outOfOrderAcks: singles, joinedIndex: 0 };
}

/** The row of a direct conversation has no `joinedBehind`. */
function directMembershipOf(place: ImportedMembership): MembershipData {
  return { ...membershipOf(place), joinedBehind: 0 };
}
