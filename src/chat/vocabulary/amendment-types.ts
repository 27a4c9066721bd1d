/** Types of changes to sent messages. */
import type { AccountId, ConversationId } from './ids.ts';

/**
 * Identifies a message. The gateway reads `index` and `from` from the message's record, since `apply` reads no records. Both are 0 if there
 * is no such message.
 */
export interface MessageReference {
  readonly conversation: ConversationId;
  readonly sequence: number;
  readonly index: number;
  readonly from: AccountId;
}

/** `revision`: the newest one of the message, also when nothing changed. */
export interface AmendmentReceipt {
  readonly kind: 'amended';
  readonly conversation: ConversationId;
  readonly sequence: number;
  readonly revision: number;
  readonly index: number;
}

export type AmendmentChange =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'deleted' }
  | { readonly kind: 'reaction'; readonly reaction: string; readonly present: boolean };

/** A change, as stored in the conversation's second stream. */
export interface Amendment {
  readonly conversation: ConversationId;
  /** 1, 2, 3 … within the conversation, without gaps. */
  readonly revision: number;
  /** Log index, comparable with that of messages. */
  readonly index: number;
  /** Sequence of the message. */
  readonly sequence: number;
  readonly by: AccountId;
  readonly amendedMs: number;
  readonly change: AmendmentChange;
}

/** Sent to all members of the conversation. */
export interface AmendmentEvent {
  readonly kind: 'amended';
  readonly amendment: Amendment;
  /** The reason given for a deletion. Not stored. */
  readonly comment?: string;
}

/** The accounts that gave one reaction, in order. */
export interface Reaction {
  readonly reaction: string;
  readonly accounts: readonly AccountId[];
}

/** Current state of an amended message, without its text: see `textRevision`. */
export interface AmendedMessage {
  readonly sequence: number;
  /** Revision of the newest amendment. */
  readonly revision: number;
  /** Revision of the amendment with the current text; 0: the original text. */
  readonly textRevision: number;
  /** Time of the last edit; 0: never edited. */
  readonly editedMs: number;
  readonly isDeleted: boolean;
  /** Revision of the last change to the reactions; 0: there was none. */
  readonly reactionRevision: number;
  readonly reactions: readonly Reaction[];
}

/** Position of a conversation's newest amendment. */
export interface AmendmentHead {
  readonly conversation: ConversationId;
  readonly lastRevision: number;
  /** Log index of that amendment. */
  readonly lastIndex: number;
}
