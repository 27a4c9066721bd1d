/** Rows of what belongs to a conversation: amendments, retention, details, threads, webhooks. */
import { flag, integer, list, nonNegativeOrNull, oneOf, record, text, textOrNull } from '../codecs/fields.ts';
import type { AmendedMessage, AmendmentHead } from '../vocabulary/amendment-types.ts';
import type { ConversationDetails } from '../vocabulary/group-types.ts';
import type { HookId, HookView } from '../vocabulary/hook-types.ts';
import type { RetentionData } from '../vocabulary/retention-types.ts';
import type { Thread } from '../vocabulary/thread-types.ts';
import type { ConversationId } from '../vocabulary/types.ts';
import { rowPrefix } from './row-codec.ts';
import { type RowType, rowType } from './table.ts';

interface OfConversation {
  readonly conversation: ConversationId;
}
const byConversation = {
  idOf: ({ conversation }: OfConversation) => conversation,
  parseId: (conversation: string): OfConversation => ({ conversation }),
};

export const amendmentHeadRow: RowType<ConversationId, AmendmentHead> = rowType({
  prefix: rowPrefix.amendments,
  ...byConversation,
  fields: { lastRevision: integer, lastIndex: integer },
});

export interface AmendedMessageData extends AmendedMessage, OfConversation {}

export const amendedMessageRow: RowType<string, AmendedMessageData> = rowType({
  prefix: rowPrefix.amended,
  idOf: amendedMessageId,
  parseId(id) {
    const slash = id.lastIndexOf('/');
    return { conversation: id.slice(0, slash), sequence: Number(id.slice(slash + 1)) };
  },
  fields: {
    revision: integer,
    textRevision: integer,
    editedMs: integer,
    isDeleted: flag(),
    reactionRevision: integer,
    reactions: list(record({ reaction: text, accounts: list(integer) })),
  },
});

export function amendedMessageId({
  conversation,
  sequence,
}: Pick<AmendedMessageData, 'conversation' | 'sequence'>): string {
  return `${conversation}/${sequence}`;
}

export const retentionRow: RowType<ConversationId, RetentionData> = rowType({
  prefix: rowPrefix.retention,
  ...byConversation,
  fields: {
    ageMs: nonNegativeOrNull,
    firstSequence: integer,
    firstRevision: integer,
    checkpoints: list(record({ clusterMs: integer, sequence: integer, revision: integer })),
  },
});

export const detailsRow: RowType<ConversationId, ConversationDetails> = rowType({
  prefix: rowPrefix.details,
  ...byConversation,
  fields: {
    topic: text,
    topicBy: integer,
    topicMs: integer,
    description: text,
    moderators: list(integer),
    pins: list(record({ sequence: integer, by: integer, pinnedMs: integer })),
    links: list(record({ codeHash: text, untilMs: integer })),
    timePeaks: list(integer),
  },
});

export const threadRow: RowType<string, Thread> = rowType({
  prefix: rowPrefix.thread,
  idOf: threadId,
  parseId(id) {
    const slash = id.lastIndexOf('/');
    return { conversation: id.slice(0, slash), root: Number(id.slice(slash + 1)) };
  },
  fields: {
    replies: list(integer),
    lastMs: integer,
    authors: list(integer),
    followers: list(record({ account: integer, read: integer })),
  },
});

export function threadId({ conversation, root }: Pick<Thread, 'conversation' | 'root'>): string {
  return `${conversation}/${root}`;
}

/** How far an outgoing webhook got. */
export const hookProgress = { cursor: integer, failures: integer, fault: text, suspended: flag() };

export const botSettings = record({
  command: textOrNull,
  description: text,
  form: oneOf('conclave', 'slack'),
});

const hookLayout = {
  prefix: rowPrefix.hook,
  idOf: ({ id }: { readonly id: HookId }) => id,
  parseId: (id: string) => ({ id: Number(id) }),
  fields: {
    account: integer,
    conversation: text,
    name: text,
    url: textOrNull,
    createdMs: integer,
    ...hookProgress,
  },
};
const storedHook = rowType(hookLayout);
/** Longer, so that neither decodes as the other. */
const storedBot = rowType({ ...hookLayout, fields: { ...hookLayout.fields, bot: botSettings } });

/** Does not take `isValid` from `storedHook`, which would reject the rows of bots. */
export const hookRow: RowType<HookId, HookView> = {
  prefix: storedHook.prefix,
  idOf: storedHook.idOf,
  encode: ({ bot, ...hook }) =>
    bot === undefined ? storedHook.encode(hook) : storedBot.encode({ ...hook, bot }),
  decode(id, value) {
    const hook = storedHook.decode(id, value) ?? storedBot.decode(id, value);
    return hook === null ? null : { ...hook, direction: hook.url === null ? 'in' : 'out' };
  },
};
