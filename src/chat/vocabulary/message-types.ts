/** Types of messages. */
import type { FileDescription } from './file-types.ts';
import type { AccountId, ConversationId } from './ids.ts';

/** As in IRC: programs must not answer a notice; an action reads `* ann waves`. */
export type Manner = 'notice' | 'action';

/** Under a message of a bot. `id` and `label` are unique within the message. */
export interface Button {
  readonly id: string;
  readonly label: string;
  readonly style?: 'primary' | 'danger';
  /** What the bot calls it, and its data. Only the bot gets both back. */
  readonly action: string;
  readonly value: string;
}

/** Stored records keep their kind: add kinds, never change them. */
export type MessageBody =
  | {
      readonly kind: 'text';
      readonly text: string;
      /** Name of the webhook that posted it on behalf of `from`. */
      readonly via?: string;
      /** Only together with `via`; never empty. */
      readonly buttons?: readonly Button[];
      /** Never together with `via`. */
      readonly manner?: Manner;
    }
  | { readonly kind: 'file'; readonly file: FileDescription };

/** One message as stored in its conversation's stream. */
export interface Message {
  readonly conversation: ConversationId;
  /** 1, 2, 3 … within the conversation, without gaps. */
  readonly sequence: number;
  /** Log index. Orders messages of different conversations, and is the subscribers' cursor. */
  readonly index: number;
  readonly from: AccountId;
  /** The receiver of a direct message; null in a group and in the lobby. */
  readonly to: AccountId | null;
  /** Counts the sender's messages: 1, 2, 3 … */
  readonly number: number;
  /** Sequence of the message that this one replies to; null for none. */
  readonly replyTo: number | null;
  readonly body: MessageBody;
  readonly sentMs: number;
}
