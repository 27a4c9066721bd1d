/** Converts a native client's acknowledged log indexes and read marks to the delivery cursors of its account. */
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

  /** Does not check the sequence: this node may lag behind, and `apply` ignores what does not exist. */
  read(account: AccountId, conversation: ConversationId, sequence: number): void {
    if (this.#view.conversation(conversation)?.includes(account) !== true) return;
    this.#cursors.markRead(account, conversation, sequence);
  }
}

interface Sent {
  readonly index: number;
  readonly conversation: ConversationId;
  readonly sequence: number;
}

/** Above it, only the newest message of each conversation is remembered: its cursor then moves later, never too early. */
const sentMessages = 4_096;

/** Remembers which message was sent with which log index until the client acknowledges it. */
export class Acknowledgements {
  /** Ascending by index. */
  #sent: Sent[] = [];
  #from = 0;

  /** `index` must not decrease. */
  note(index: number, conversation: ConversationId, sequence: number): void {
    this.#sent.push({ index, conversation, sequence });
    if (this.#sent.length - this.#from > sentMessages) this.#coarsen();
  }

  /** Highest newly acknowledged sequence of each conversation. */
  acknowledge(index: number): ReadonlyMap<ConversationId, number> {
    const reached = new Map<ConversationId, number>();
    for (; this.#from < this.#sent.length; this.#from++) {
      const sent = this.#sent[this.#from];
      if (sent === undefined || sent.index > index) break;
      reached.set(sent.conversation, Math.max(sent.sequence, reached.get(sent.conversation) ?? 0));
    }
    if (2 * this.#from >= this.#sent.length) this.#trim();
    return reached;
  }

  #trim(): void {
    this.#sent = this.#sent.slice(this.#from);
    this.#from = 0;
  }

  #coarsen(): void {
    this.#trim();
    const newest = new Map(this.#sent.map((sent) => [sent.conversation, sent]));
    const kept = [...newest.values()].sort((a, b) => a.index - b.index);
    this.#sent = kept.slice(-sentMessages / 2);
  }
}
