import { nonNegativeOrNull, text } from '../../codecs/fields.ts';
import { amendmentStream } from '../../conversations/amendments.ts';
import type { Conversation } from '../../conversations/conversation.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';

/** Messages, and amendments, that one entry deletes at most. */
export const deletionsPerEntry = 256;

/** Deletes a conversation's oldest messages and everything that refers to them. The cost does not depend on the number of members. */
export const retain = command({
  kind: 'retain',
  tag: 94,
  since: 2,
  by: 'node',
  fields: {
    conversation: text,
    /** Configured retention period, for conversations without their own; null: forever. */
    defaultMs: nonNegativeOrNull,
  },
  apply(context, { conversation: id, defaultMs }) {
    const { tables, entry } = context;
    const conversation = tables.conversations.byId(id);
    if (conversation === undefined) return reject('UNKNOWN_GROUP');
    const revision = tables.amendments.headOf(id)?.lastRevision ?? 0;
    const position = { sequence: conversation.lastSequence, revision };
    const old = tables.retention.check(id, position, defaultMs, entry.clusterMs);
    if (old === null)
      return accept({ kind: 'retained', conversation: id, first: conversation.firstSequence, more: false });
    const { firstRevision = 1 } = tables.retention.get(id) ?? {};
    const first = nextFirst(conversation.firstSequence, old.sequence);
    // An amendment may hold the text of a message that still exists: delete messages first.
    const areMessagesDone = first > old.sequence;
    const revisions = areMessagesDone ? nextFirst(firstRevision, old.revision) : firstRevision;
    cut(context, conversation, first, revisions);
    const more = !areMessagesDone || revisions <= old.revision;
    return accept({ kind: 'retained', conversation: id, first, more });
  },
});

/** The new first sequence: at most `deletionsPerEntry` further and at most `last` + 1. */
function nextFirst(first: number, last: number): number {
  return Math.max(first, Math.min(last + 1, first + deletionsPerEntry));
}

function cut(context: Context, conversation: Conversation, first: number, firstRevision: number): void {
  const { tables } = context;
  const { id, firstSequence } = conversation;
  for (let sequence = firstSequence; sequence < first; sequence++) {
    tables.amendments.forget(id, sequence);
    tables.threads.forget(id, sequence);
    tables.senders.forgetMessage(id, sequence);
  }
  tables.files.releaseBelow(id, first);
  if (first > firstSequence) {
    conversation.cutFront(first);
    tables.details.unpin(id, 1, first - 1);
    tables.conversations.trim(id, first);
    context.emit({ kind: 'trimmed', conversation: id, below: first });
  }
  const { firstRevision: before = 1 } = tables.retention.get(id) ?? {};
  if (firstRevision > before) tables.conversations.trim(amendmentStream(id), firstRevision);
  tables.retention.cut(id, first, firstRevision);
}
