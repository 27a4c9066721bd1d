/** Imports the history of another system into conversations that may be in use. */
import { limits } from '../../../base/limits.ts';
import { exceedsBytes } from '../../codecs/bytes.ts';
import type { Conversation } from '../../conversations/conversation.ts';
import { isUuid } from '../../names/uuid.ts';
import type { RecordOf } from '../../vocabulary/import-types.ts';
import type { AccountId, RejectionCode, Result } from '../../vocabulary/types.ts';
import { type Context, reject } from '../context.ts';
import { appendImported, areValidReactions, bodyError } from './import-messages.ts';
import { imported } from './imported.ts';

export function originError({ tables }: Context, origin: string): RejectionCode | null {
  if (!isUuid(origin)) return 'BAD_REQUEST';
  return tables.imports.canLink(origin) ? null : 'LIMIT_REACHED';
}

export function importOrigin(context: Context, record: RecordOf<'origin'>): Result {
  const error = originError(context, record.origin);
  if (error !== null) return reject(error);
  context.tables.imports.link(record);
  return imported(record.account || null, record.conversation || null);
}

export function importPost(context: Context, post: RecordOf<'post'>): Result {
  const { conversations, hooks, imports } = context.tables;
  const { conversation: id, sequence } = post;
  if (post.after !== 0 && post.after !== imports.lastTicket) return reject('STALE_SEQUENCE');
  const conversation = conversations.byId(id);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (sequence !== conversation.lastSequence + 1) return reject('STALE_SEQUENCE');
  if ((post.to !== null) !== (conversation.kind === 'direct') || (post.replyTo ?? 0) >= sequence)
    return reject('BAD_REQUEST');
  const error = bodyError(context, post.body);
  if (error !== null) return reject(error);
  imports.setLastTicket(post.ticket);
  const number = takeNumber(context, post);
  appendImported(context, conversation, post, number);
  if (post.to !== null) settleDirect(context, conversation, post, post.to, number);
  // Bots must not act on old commands.
  for (const hook of hooks.in(id)) {
    if (hook.direction === 'out' && hook.cursor === sequence - 1)
      hooks.setProgress(hook.id, { ...hook, cursor: sequence });
  }
  return imported(null, id);
}

/** The other system's number, unless a receipt here has it. A deleted account has no counter. */
function takeNumber(
  { tables: { accounts, senders } }: Context,
  { from, delivery }: RecordOf<'post'>,
): number {
  if (accounts.byId(from) === undefined) return 0;
  if (delivery === undefined || delivery.number === 0 || senders.hasReceipt(from, delivery.number))
    return senders.count(from);
  if (delivery.number > senders.sentBy(from)) senders.startAt(from, delivery.number);
  return delivery.number;
}

function settleDirect(
  context: Context,
  conversation: Conversation,
  post: RecordOf<'post'>,
  to: AccountId,
  number: number,
): void {
  const { conversations, senders } = context.tables;
  const { conversation: id, sequence, from } = post;
  const state = post.delivery?.state ?? 'confirmed';
  for (const account of state === 'pending' ? [from] : [from, to]) {
    conversations.acknowledge(id, account, sequence);
    markSeen(context, conversation, account, sequence, sequence);
  }
  const isAwaited =
    state !== 'confirmed' && from !== to && conversation.includes(from) && conversation.includes(to);
  if (isAwaited && !senders.isFull(from))
    senders.expect({ from, number, to, conversation: id, sequence }, state === 'due');
}

export function importSeen(context: Context, { conversation: id, first, last }: RecordOf<'seen'>): Result {
  const group = context.tables.conversations.byId(id);
  if (group?.kind !== 'group') return reject('UNKNOWN_GROUP');
  for (const account of group.members()) markSeen(context, group, account, first, last);
  return imported(null, id);
}

/** A cursor that is further behind stays: it must not pass a message that was written here. */
function markSeen(
  { tables }: Context,
  conversation: Conversation,
  account: AccountId,
  first: number,
  last: number,
): void {
  const passed = (cursor: number): number => (cursor >= first - 1 ? last : 0);
  tables.conversations.advance(conversation.id, account, {
    delivered: passed(conversation.delivered(account)),
    read: passed(conversation.read(account)),
  });
}

/** The later edit wins. A deletion and reactions that were made here stay. */
export function importRevision(context: Context, record: RecordOf<'revision'>): Result {
  const { conversations, amendments } = context.tables;
  const { conversation: id, sequence, by, text, editedMs, reactions } = record;
  const conversation = conversations.byId(id);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (sequence > conversation.lastSequence) return reject('UNKNOWN_MESSAGE');
  if (text === '' || !areValidReactions(reactions)) return reject('BAD_REQUEST');
  if (text !== null && exceedsBytes(text, limits.messageBytes)) return reject('TOO_LONG');
  const before = amendments.of(id, sequence);
  if (sequence < conversation.firstSequence || before?.isDeleted === true) return imported(null, id);
  if (text !== null && editedMs > (before?.editedMs ?? 0)) {
    const amendment = amendments.amend(
      record,
      by,
      { kind: 'text', text },
      { ...context.entry, wallMs: editedMs },
    );
    context.emit({ kind: 'amended', amendment });
  }
  const { revision = 0, textRevision = 0, reactionRevision = 0 } = amendments.of(id, sequence) ?? {};
  amendments.adopt({
    conversation: id,
    sequence,
    revision,
    textRevision,
    reactionRevision,
    isDeleted: false,
    editedMs: Math.max(editedMs, before?.editedMs ?? 0),
    reactions: reactionRevision === 0 && reactions.length > 0 ? reactions : (before?.reactions ?? []),
  });
  return imported(null, id);
}
