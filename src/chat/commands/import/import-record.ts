import { groupMark } from '../../../base/addresses.ts';
import { assert, unreachable } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import { exceedsBytes } from '../../codecs/bytes.ts';
import { importedRecord } from '../../codecs/import-codec.ts';
import { encodeMessage } from '../../codecs/message-codec.ts';
import type { Conversation } from '../../conversations/conversation.ts';
import { bearerName, foldName, formatOfName, isName, isPreparedName } from '../../names/names.ts';
import { isDisplayName, isEmail } from '../../names/profile-fields.ts';
import { isUuid } from '../../names/uuid.ts';
import type { ImportedMembership, ImportRecord } from '../../vocabulary/import-types.ts';
import type { Account, MembershipData, MessageBody, RejectionCode, Result } from '../../vocabulary/types.ts';
import { firstCredential } from '../accounts/new-account.ts';
import { command } from '../command.ts';
import { accept, type Context, reject, type Tables } from '../context.ts';
import { validationError } from '../files/send-file.ts';
import { hashError, hasMostGroups, nameError } from '../groups/group-rights.ts';
import { isReaction } from '../messages/react.ts';

type RecordOf<Kind extends ImportRecord['kind']> = Extract<ImportRecord, { kind: Kind }>;

/** Applies a record of an import. A record that exists already is accepted and changes nothing. */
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
      return record.body.kind === 'file' || record.body.via !== undefined ? 2 : 1;
    case 'group':
      return record.alias === undefined ? 1 : 3;
    default:
      return 1;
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
  const { accounts, senders, tombstones } = context.tables;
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
  const { name, owner, passwordHash, createdMs, address } = record;
  const { conversations, accounts } = tables;
  const known = conversations.groups.byName(name);
  if (known !== undefined) {
    const isSame = known.folded === foldName(name) && known.createdMs === createdMs;
    return isSame ? imported(null, known.id) : reject('GROUP_TAKEN');
  }
  const error = nameError(tables, name) ?? hashError(passwordHash);
  if (error !== null) return reject(error);
  if (owner !== null && accounts.byId(owner) === undefined) return reject('UNKNOWN_USER');
  if (hasMostGroups(context)) return reject('TOO_MANY_GROUPS');
  const id = `g:${entry.index}`;
  const alias = freeAlias(tables, record);
  const data = { id, name, alias, owner, passwordHash, credential: 1, createdMs, address };
  conversations.addGroup({ ...data, listenerPort: null, lastSequence: 0, lastIndex: 0 });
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
    const back = entry.format < 3 ? [] : places.filter(isBack);
    for (const place of back) conversations.returnTo(known, membershipOf(place));
    return imported(null, known.id);
  }
  const members = places.map(({ account }) => account);
  const isValid =
    members.length > 0 &&
    new Set(members).size === members.length &&
    members.every((account) => ends.includes(account) && accounts.byId(account) !== undefined);
  if (!isValid) return reject('UNKNOWN_USER');
  return imported(null, conversations.openDirect(a, b, places.map(membershipOf)).id);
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

/** No account has this id: leases of an import count only against the cluster's quota. */
const importer = 0;

/** Reserves space as an upload does. A repeated import renews it. The node checks whether the content has arrived. */
function importFile({ tables: { files }, entry }: Context, record: RecordOf<'file'>): Result {
  const { manifest, bytes } = record;
  if (!/^[0-9a-f]{64}$/.test(manifest)) return reject('BAD_REQUEST');
  const untilMs = entry.clusterMs + files.bounds.leaseMs;
  files.grant({ account: importer, manifest, bytes, untilMs, index: entry.index });
  return imported(null, null);
}

function importMessage(context: Context, record: RecordOf<'message'>): Result {
  const { tables, entry } = context;
  const { kind, ...content } = record;
  assert(kind === 'message', 'the caller chose by kind');
  const conversation = tables.conversations.byId(record.conversation);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (record.sequence <= conversation.lastSequence) return imported(null, conversation.id);
  // An earlier message is missing.
  if (record.sequence !== conversation.lastSequence + 1) return reject('STALE_SEQUENCE');
  const error = bodyError(context, record.body);
  if (error !== null) return reject(error);
  const message = { ...content, index: entry.index };
  tables.conversations.append(conversation, message, encodeMessage(message));
  if (record.body.kind === 'file') {
    const { manifest, bytes } = record.body.file;
    const { sequence, from: owner } = record;
    tables.files.refer({ id: entry.index, conversation: conversation.id, sequence, manifest, bytes, owner });
  }
  // Send the usual event, so that subscribers see no gap.
  const fromName = tables.accounts.byId(record.from)?.name ?? '';
  const toName = record.to === null ? nameOf(conversation) : (tables.accounts.byId(record.to)?.name ?? '');
  context.emit({ kind: 'message', message, fromName, toName });
  return imported(null, conversation.id);
}

function bodyError({ tables }: Context, body: MessageBody): RejectionCode | null {
  switch (body.kind) {
    case 'text':
      return exceedsBytes(body.text, limits.messageBytes) ? 'TOO_LONG' : null;
    case 'file': {
      const { manifest, bytes } = body.file;
      const error = validationError(body.file);
      if (error !== null) return error;
      return tables.files.lease(importer, manifest)?.bytes === bytes ? null : 'UNKNOWN_UPLOAD';
    }
    default:
      return unreachable(body);
  }
}

/** Imports retention settings, unless the conversation already has some. */
function importKept({ tables }: Context, { conversation: id, ageMs, first }: RecordOf<'kept'>): Result {
  const { conversations, retention } = tables;
  const conversation = conversations.byId(id);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (first < 1) return reject('BAD_REQUEST');
  if (retention.get(id) === undefined) {
    if (ageMs !== null) retention.setAge(id, ageMs);
    if (first > 1 && conversation.lastSequence === 0) {
      conversations.beginAt(conversation, first);
      retention.cut(id, first, 1);
    }
  }
  return imported(null, id);
}

/** Imports the state of an amended message, unless it was amended here. */
function importAmended({ tables }: Context, record: RecordOf<'amended'>): Result {
  const { conversation: id, sequence, deleted: isDeleted, editedMs, reactions } = record;
  const conversation = tables.conversations.byId(id);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  // The message is not imported yet.
  if (sequence > conversation.lastSequence) return reject('STALE_SEQUENCE');
  if (sequence < 1 || (isDeleted && reactions.length > 0) || !areValidReactions(reactions))
    return reject('BAD_REQUEST');
  const isKept = sequence >= conversation.firstSequence;
  if (isKept && tables.amendments.of(id, sequence) === undefined) {
    const none = { revision: 0, textRevision: 0, reactionRevision: 0 };
    tables.amendments.adopt({ conversation: id, sequence, ...none, isDeleted, editedMs, reactions });
  }
  return imported(null, id);
}

function areValidReactions(reactions: RecordOf<'amended'>['reactions']): boolean {
  const all = reactions.flatMap(({ accounts }) => accounts);
  const kinds = new Set(reactions.map(({ reaction }) => reaction));
  return (
    kinds.size === reactions.length &&
    kinds.size <= limits.reactionsPerMessage &&
    all.length <= limits.reactersPerMessage &&
    reactions.every(({ reaction, accounts }) => isReaction(reaction) && isSet(accounts))
  );
}

function isSet(accounts: readonly number[]): boolean {
  return accounts.length > 0 && new Set(accounts).size === accounts.length;
}

function importReceipt({ tables }: Context, record: RecordOf<'receipt'>): Result {
  const { kind, due, ...receipt } = record;
  assert(kind === 'receipt', 'the caller chose by kind');
  const { accounts, conversations, senders } = tables;
  if (accounts.byId(receipt.from) === undefined) return reject('UNKNOWN_USER');
  const conversation = conversations.byId(receipt.conversation);
  if (conversation?.kind !== 'direct') return reject('UNKNOWN_GROUP');
  if (senders.hasReceipt(receipt.from, receipt.number)) return imported(null, receipt.conversation);
  // The message was delivered since an earlier run of this import.
  if (!due && conversation.isDelivered(receipt.to, receipt.sequence)) return imported(null, conversation.id);
  // The message is not imported yet.
  if (receipt.sequence > conversation.lastSequence) return reject('STALE_SEQUENCE');
  // Each receipt belongs to its own message, which the sender's counter includes.
  const isOwn = receipt.number <= senders.sentBy(receipt.from);
  if (!isOwn || senders.isWaitedFor(receipt.conversation, receipt.sequence)) return reject('BAD_REQUEST');
  if (senders.isFull(receipt.from)) return reject('TOO_MANY_PENDING');
  senders.expect(receipt, due);
  return imported(null, receipt.conversation);
}

function membershipOf({ singles, ...membership }: ImportedMembership): MembershipData {
  return { ...membership, outOfOrderAcks: singles, joinedIndex: 0 };
}

function nameOf(conversation: Conversation): string {
  return groupMark + (conversation.kind === 'group' ? conversation.name : conversation.id);
}

function imported(account: number | null, conversation: string | null): Result {
  return accept({ kind: 'imported', account, conversation });
}
