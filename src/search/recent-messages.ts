import type { ConversationId, Message } from '../chat/vocabulary/types.ts';

/** The first messages that are added, by conversation. Saves the indexer a read of the store for each conversation of a steady chat. */
export class RecentMessages {
  readonly #byConversation = new Map<ConversationId, Message[]>();
  #free: number;

  constructor(capacity: number) {
    this.#free = capacity;
  }

  add(message: Message): void {
    if (this.#free === 0) return;
    this.#free--;
    const run = this.#byConversation.get(message.conversation);
    // A snapshot adds messages without events.
    if (run?.at(-1)?.sequence === message.sequence - 1) run.push(message);
    else this.#byConversation.set(message.conversation, [message]);
  }

  /** Consecutive messages from sequence `from` up to at most `to`; null if the first one is not here. */
  read(conversation: ConversationId, from: number, to: number): readonly Message[] | null {
    const run = this.#byConversation.get(conversation) ?? [];
    const found = run.filter(({ sequence }) => sequence >= from && sequence <= to);
    return found[0]?.sequence === from ? found : null;
  }
}
