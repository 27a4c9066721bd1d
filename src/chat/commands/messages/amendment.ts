/** Checks and results that all amendments share. */
import type { Conversation } from '../../conversations/conversation.ts';
import type { AmendmentChange, MessageReference } from '../../vocabulary/amendment-types.ts';
import type { Account, RejectionCode, Result } from '../../vocabulary/types.ts';
import { accept, type Context } from '../context.ts';

/** The conversation of a message that the actor may amend. Rejects a deleted message like a missing one. */
export function amendableIn(
  { tables }: Context,
  actor: Account,
  message: MessageReference,
): Conversation | RejectionCode {
  const conversation = tables.conversations.byId(message.conversation);
  // Do not reveal to others that the conversation exists.
  if (conversation?.includes(actor.id) !== true) return 'UNKNOWN_MESSAGE';
  const { id, firstSequence, lastSequence } = conversation;
  const exists = message.from !== 0 && message.sequence >= firstSequence && message.sequence <= lastSequence;
  const isDeleted = tables.amendments.of(id, message.sequence)?.isDeleted === true;
  return exists && !isDeleted ? conversation : 'UNKNOWN_MESSAGE';
}

/** Writes one record and up to two rows, whatever the size of the conversation. */
export function amend(
  context: Context,
  message: MessageReference,
  actor: Account,
  change: AmendmentChange,
  announced: { readonly comment?: string } = {},
): Result {
  const { tables, entry } = context;
  const amendment = tables.amendments.amend(message, actor.id, change, entry);
  context.emit({ kind: 'amended', amendment, ...announced });
  const { conversation, sequence, revision, index } = amendment;
  return accept({ kind: 'amended', conversation, sequence, revision, index });
}

/** The receipt of an amendment that changes nothing. */
export function unchanged({ tables }: Context, { conversation, sequence }: MessageReference): Result {
  const revision = tables.amendments.of(conversation, sequence)?.revision ?? 0;
  const index = tables.amendments.headOf(conversation)?.lastIndex ?? 0;
  return accept({ kind: 'amended', conversation, sequence, revision, index });
}
