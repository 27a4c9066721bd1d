/**
 * Changes to messages that were sent. Each amendment is a record in its conversation's second stream, with its own revision. The result is
 * kept here, one row for each amended message. Texts are in the records only, so that memory does not grow with them.
 */
import type { PackedMap } from '../../base/packed-map.ts';
import { encodeAmendment } from '../codecs/amendment-codec.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import {
  type AmendedMessageData,
  amendedMessageId,
  amendedMessageRow,
  amendmentHeadRow,
} from '../rows/conversation-rows.ts';
import { type PackedRows, PackedTable } from '../rows/packed-table.ts';
import type {
  AmendedMessage,
  Amendment,
  AmendmentChange,
  AmendmentHead,
  Reaction,
} from '../vocabulary/amendment-types.ts';
import type { EntryMetadata } from '../vocabulary/entry-metadata.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';
import { mergeReactions, withReaction } from './reactions.ts';

/** From this format on, an emoji with and without its variation selector is one reaction. */
export const mergingFormat = 3;

/** The stream of a conversation's amendments; no conversation has a `~` in its id. */
export function amendmentStream(conversation: ConversationId): string {
  return `${conversation}~`;
}

export function isAmendmentStream(stream: string): boolean {
  return stream.endsWith('~');
}

type MessagePosition = Pick<AmendedMessageData, 'conversation' | 'sequence'>;

const unamended = {
  revision: 0,
  textRevision: 0,
  editedMs: 0,
  isDeleted: false,
  reactionRevision: 0,
  reactions: [],
} as const;

export class Amendments {
  readonly #changes: ChangeSet;
  readonly #heads: PackedTable<AmendmentHead>;
  /** Rows written in older formats may hold one emoji in two forms. */
  readonly #messages: PackedTable<AmendedMessageData>;

  constructor(changes: ChangeSet) {
    this.#changes = changes;
    this.#heads = new PackedTable(changes, amendmentHeadRow);
    this.#messages = new PackedTable(changes, amendedMessageRow);
  }

  headOf(conversation: ConversationId): AmendmentHead | undefined {
    return this.#heads.get(conversation);
  }

  of(conversation: ConversationId, sequence: number): AmendedMessage | undefined {
    return amendedIn(this.#messages, { conversation, sequence });
  }

  /** Returns a version of `of` that later changes do not affect. */
  frozen(): Amendments['of'] {
    const messages = this.#messages.copy();
    return (conversation, sequence) => amendedIn(messages, { conversation, sequence });
  }

  /** For `apply`: depends on the entry's format, not on this node's version. */
  reactionsTo(message: MessagePosition, { format }: EntryMetadata): readonly Reaction[] {
    const { reactions = [] } = this.#messages.get(amendedMessageId(message)) ?? {};
    return format >= mergingFormat ? mergeReactions(reactions) : reactions;
  }

  /** The caller has checked that the change is allowed and changes something. */
  amend(position: MessagePosition, by: AccountId, change: AmendmentChange, entry: EntryMetadata): Amendment {
    const { conversation, sequence } = position;
    const revision = (this.headOf(conversation)?.lastRevision ?? 0) + 1;
    const amendedMs = entry.wallMs;
    const known = this.#messages.get(amendedMessageId(position)) ?? unamended;
    const message = { ...known, conversation, sequence, revision };
    this.#heads.put({ conversation, lastRevision: revision, lastIndex: entry.index });
    switch (change.kind) {
      case 'text':
        this.#messages.put({ ...message, textRevision: revision, editedMs: amendedMs });
        break;
      case 'deleted':
        this.#messages.put({ ...message, isDeleted: true, textRevision: 0, editedMs: 0, reactions: [] });
        break;
      case 'reaction': {
        const given = this.reactionsTo(position, entry);
        const reactions = withReaction(given, change.reaction, by, change.present);
        this.#messages.put({ ...message, reactionRevision: revision, reactions });
        break;
      }
    }
    const amendment = { conversation, revision, index: entry.index, sequence, by, amendedMs, change };
    this.#changes.append(amendmentStream(conversation), revision, encodeAmendment(amendment));
    return amendment;
  }

  /** Imports the state of an amended message. */
  adopt(message: AmendedMessageData): void {
    const { conversation } = message;
    this.#heads.put(this.headOf(conversation) ?? { conversation, lastRevision: 0, lastIndex: 0 });
    this.#messages.put(message);
  }

  /** Deletes the state of a message that no longer exists. */
  forget(conversation: ConversationId, sequence: number): void {
    this.#messages.delete(amendedMessageId({ conversation, sequence }));
  }

  /** Deletes everything about a conversation that no longer exists. */
  drop(conversation: ConversationId): void {
    const head = this.headOf(conversation);
    if (head === undefined) return;
    this.#messages.deleteAll(`${conversation}/`);
    this.#heads.delete(conversation);
    if (head.lastRevision > 0) this.#changes.dropStream(amendmentStream(conversation));
  }

  restore(heads: PackedMap, messages: PackedMap): void {
    this.#heads.restore(heads);
    this.#messages.restore(messages);
  }

  *rows(): Iterable<Row> {
    yield* this.#heads.rows();
    yield* this.#messages.rows();
  }

  clear(): void {
    this.#heads.clear();
    this.#messages.clear();
  }
}

function amendedIn(
  messages: PackedRows<AmendedMessageData>,
  position: MessagePosition,
): AmendedMessage | undefined {
  const message = messages.isEmpty ? undefined : messages.get(amendedMessageId(position));
  return message && { ...message, reactions: mergeReactions(message.reactions) };
}
