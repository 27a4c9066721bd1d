/** Converts a native client's acknowledged log indexes and read marks to the delivery cursors of its account. */

import { firstAbove } from '../../base/sorted.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Cursors } from '../../delivery/cursors.ts';
import type { Push } from '../../delivery/ports.ts';

export class ReaderProgress {
  readonly #view: ChatView;
  readonly #cursors: Cursors;
  readonly #acknowledgements = new Acknowledgements();

  constructor(view: ChatView, cursors: Cursors) {
    this.#view = view;
    this.#cursors = cursors;
  }

  pushed({ message }: Push): void {
    this.#acknowledgements.note(message.index, message.conversation, message.sequence);
  }

  /**
   * Remembers the conversations that a resuming client has received completely, so that its next acknowledgement moves their cursors too.
   */
  resumed(account: AccountId, after: number): void {
    const seen = this.#view
      .conversationsOf(account)
      .filter((one) => one.lastIndex <= after && one.delivered(account) < one.lastSequence)
      .sort((a, b) => a.lastIndex - b.lastIndex);
    for (const { id, lastIndex, lastSequence } of seen) {
      this.#acknowledgements.note(lastIndex, id, lastSequence);
    }
  }

  acknowledged(account: AccountId, index: number): void {
    for (const [conversation, sequence] of this.#acknowledgements.acknowledge(index)) {
      this.#cursors.advance(account, conversation, sequence);
    }
  }

  /** Accepts a sequence above the last one: this node may lag behind, and `apply` ignores what does not exist. */
  read(account: AccountId, id: ConversationId, sequence: number): void {
    const conversation = this.#view.conversation(id);
    if (conversation?.includes(account) !== true || sequence <= conversation.read(account)) return;
    this.#cursors.markRead(account, id, sequence);
  }
}

/** Above it, only the newest message of each conversation is remembered: its cursor then moves later, never too early. */
const sentMessages = 4_096;

/** Remembers which message was sent with which log index until the client acknowledges it. */
export class Acknowledgements {
  /** Parallel, ascending by index. An object for each message would live long enough to burden the garbage collector. */
  #indexes: number[] = [];
  #conversations: ConversationId[] = [];
  #sequences: number[] = [];

  /** `index` must not decrease. */
  note(index: number, conversation: ConversationId, sequence: number): void {
    this.#indexes.push(index);
    this.#conversations.push(conversation);
    this.#sequences.push(sequence);
    if (this.#indexes.length > sentMessages) this.#coarsen();
  }

  /** Highest newly acknowledged sequence of each conversation. */
  acknowledge(index: number): ReadonlyMap<ConversationId, number> {
    const count = firstAbove(this.#indexes, (sent) => sent > index);
    this.#indexes.splice(0, count);
    const sequences = this.#sequences.splice(0, count);
    const reached = new Map<ConversationId, number>();
    // Sequences ascend within a conversation.
    this.#conversations.splice(0, count).forEach((conversation, at, all) => {
      if (conversation !== all[at + 1]) reached.set(conversation, sequences[at] ?? 0);
    });
    return reached;
  }

  #coarsen(): void {
    const newest = new Map(this.#conversations.map((conversation, at) => [conversation, at]));
    const kept = new Set([...newest.values()].sort((a, b) => a - b).slice(-sentMessages / 2));
    const isKept = (_value: unknown, at: number): boolean => kept.has(at);
    this.#indexes = this.#indexes.filter(isKept);
    this.#conversations = this.#conversations.filter(isKept);
    this.#sequences = this.#sequences.filter(isKept);
  }
}
