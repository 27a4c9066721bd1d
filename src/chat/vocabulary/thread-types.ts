/** Types of threads. A reply in a thread is an ordinary message of its conversation whose `replyTo` is the root. */
import type { AccountId, ConversationId } from './ids.ts';

export interface Thread {
  readonly conversation: ConversationId;
  /** Sequence of the first message. */
  readonly root: number;
  /** Sequences, ascending; never empty. */
  readonly replies: readonly number[];
  /** Time of the last reply. */
  readonly lastMs: number;
  /** The first few who replied. */
  readonly authors: readonly AccountId[];
  /** `read`: sequence of the last reply that the account has read. Includes deleted accounts until they are purged. */
  readonly followers: readonly { readonly account: AccountId; readonly read: number }[];
}

export interface ThreadsView {
  of(conversation: ConversationId, root: number): Thread | undefined;
  /** Undefined unless the message is a reply in a thread. */
  rootOf(conversation: ConversationId, sequence: number): number | undefined;
  /** Sequence of the last reply that the account has read; undefined unless it follows the thread. */
  readBy(conversation: ConversationId, root: number, account: AccountId): number | undefined;
  /** Number of replies, in all threads of the conversation, above the sequence. */
  repliesAfter(conversation: ConversationId, sequence: number): number;
  /** Unordered. Includes threads of groups that the account has left. A bot can follow all threads: read them over several turns. */
  followedBy(account: AccountId): Generator<Thread, undefined>;
}
