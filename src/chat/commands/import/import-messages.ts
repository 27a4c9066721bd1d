/** Imports messages with their files, amendments and receipts. */

import { groupMark } from '../../../base/addresses.ts';
import { assert, unreachable } from '../../../base/assert.ts';
import { isDigest } from '../../../base/digest-table.ts';
import { limits } from '../../../base/limits.ts';
import { exceedsBytes } from '../../codecs/bytes.ts';
import { encodeMessage } from '../../codecs/message-codec.ts';
import type { Conversation } from '../../conversations/conversation.ts';
import type { RecordOf } from '../../vocabulary/import-types.ts';
import type { Message, MessageBody, RejectionCode, Result } from '../../vocabulary/types.ts';
import { type Context, reject } from '../context.ts';
import { validationError } from '../files/send-file.ts';
import { isReaction } from '../messages/react.ts';

import { imported } from './imported.ts';

/** An import into a used conversation adds one, and so does each step back of a log's clock. Beyond it, the oldest is dropped. */
const maxTimePeaks = 1_000;
/** No account has this id: leases of an import count only against the cluster's quota. */
const importer = 0;

/** Reserves space as an upload does. A repeated import renews it. The node checks whether the content has arrived. */
export function importFile({ tables: { files }, entry }: Context, record: RecordOf<'file'>): Result {
  const { manifest, bytes } = record;
  if (!isDigest(manifest)) return reject('BAD_REQUEST');
  const untilMs = entry.clusterMs + files.bounds.leaseMs;
  files.grant({ account: importer, manifest, bytes, untilMs, index: entry.index });
  return imported(null, null);
}

export function importMessage(context: Context, record: RecordOf<'message'>): Result {
  const conversation = context.tables.conversations.byId(record.conversation);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (record.sequence <= conversation.lastSequence) return imported(null, conversation.id);
  // An earlier message is missing.
  if (record.sequence !== conversation.lastSequence + 1) return reject('STALE_SEQUENCE');
  const error = bodyError(context, record.body);
  if (error !== null) return reject(error);
  appendImported(context, conversation, record, record.number);
  return imported(null, conversation.id);
}

/** Sequence and body already validated. */
export function appendImported(
  context: Context,
  conversation: Conversation,
  record: RecordOf<'message' | 'post'>,
  number: number,
): void {
  const { tables, entry } = context;
  const { sequence, from, to, body, sentMs } = record;
  const root = threadRootOf(context, conversation, record);
  const replyTo = root ?? record.replyTo;
  const message: Message = {
    conversation: conversation.id,
    sequence,
    from,
    to,
    number,
    replyTo,
    body,
    sentMs,
    index: entry.index,
  };
  // History of another system must not mark as read what the sender has yet to see here.
  const marksRead = record.kind === 'message' && root === null;
  tables.conversations.append(conversation, message, encodeMessage(message), marksRead);
  if (root !== null) tables.threads.reply(root, message);
  if (record.stepsBack === true) {
    const timePeaks = [...tables.details.of(conversation.id).timePeaks, sequence - 1].slice(-maxTimePeaks);
    tables.details.change(conversation.id, { timePeaks });
  }
  if (record.body.kind === 'file') {
    const { manifest, bytes } = record.body.file;
    tables.files.refer({
      id: entry.index,
      conversation: conversation.id,
      sequence,
      manifest,
      bytes,
      owner: from,
    });
  }
  // Send the usual event, so that subscribers see no gap.
  const fromName = tables.accounts.byId(record.from)?.name ?? '';
  const toName = record.to === null ? nameOf(conversation) : (tables.accounts.byId(record.to)?.name ?? '');
  context.emit({ kind: 'message', message, fromName, toName });
}

/** Null: outside threads. A reply that does not fit into its thread quotes the root. */
function threadRootOf(
  { tables: { threads } }: Context,
  { id, firstSequence, lastSequence }: Conversation,
  { inThread, replyTo }: RecordOf<'message' | 'post'>,
): number | null {
  if (inThread !== true || replyTo === null || replyTo < firstSequence || replyTo > lastSequence) return null;
  const root = threads.rootOf(id, replyTo) ?? replyTo;
  return (threads.of(id, root)?.replies.length ?? 0) < limits.threadReplies ? root : null;
}

export function bodyError({ tables }: Context, body: MessageBody): RejectionCode | null {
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
export function importKept(
  { tables }: Context,
  { conversation: id, ageMs, first }: RecordOf<'kept'>,
): Result {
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
export function importAmended({ tables }: Context, record: RecordOf<'amended'>): Result {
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

export function areValidReactions(reactions: RecordOf<'amended'>['reactions']): boolean {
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

export function importReceipt({ tables }: Context, record: RecordOf<'receipt'>): Result {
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

function nameOf(conversation: Conversation): string {
  return groupMark + (conversation.kind === 'group' ? conversation.name : conversation.id);
}
