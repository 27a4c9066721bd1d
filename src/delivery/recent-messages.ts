import { assert } from '../base/assert.ts';
import { MIB } from '../base/limits.ts';
import { firstAbove } from '../base/sorted.ts';
import type { ChatEvent, ConversationId, Message } from '../chat/vocabulary/types.ts';

export const maxRecentBytes = 4 * MIB;
/** Estimate for a message without its text. */
export const overheadBytes = 512;

/**
 * The newest messages of groups and the lobby, as they were sent. A crowd that returns after a failover gets them with its welcome; a read
 * of the store takes several turns of the event loop, which are long then.
 *
 * Needs no invalidation: such messages never change, their conversations' ids are not reused, and a gap shows in the sequences.
 */
export class RecentMessages {
  /** Oldest first. */
  readonly #all: Message[] = [];
  readonly #byConversation = new Map<ConversationId, Message[]>();
  #bytes = 0;

  add(events: readonly ChatEvent[]): void {
    for (const event of events) {
      if (event.kind !== 'message' || event.message.to !== null) continue;
      const { message } = event;
      const kept = this.#byConversation.get(message.conversation);
      if (kept === undefined) this.#byConversation.set(message.conversation, [message]);
      else kept.push(message);
      this.#all.push(message);
      this.#bytes += sizeOf(message);
      while (this.#bytes > maxRecentBytes) this.#dropOldest();
    }
  }

  /** The messages above log index `index`, up to sequence `last`. Null if any may be missing here, or they are more than `limit`. */
  after(conversation: ConversationId, index: number, last: number, limit: number): readonly Message[] | null {
    const kept = this.#byConversation.get(conversation) ?? [];
    const from = firstAbove(kept, (message) => message.index > index);
    const seen = kept[from - 1];
    if (seen === undefined) return null;
    const count = last - seen.sequence;
    return count <= limit && kept[from + count - 1]?.sequence === last
      ? kept.slice(from, from + count)
      : null;
  }

  #dropOldest(): void {
    const oldest = this.#all.shift();
    assert(oldest !== undefined, 'only messages take space');
    const kept = this.#byConversation.get(oldest.conversation) ?? [];
    kept.shift();
    if (kept.length === 0) this.#byConversation.delete(oldest.conversation);
    this.#bytes -= sizeOf(oldest);
  }
}

/** An estimate of its memory, in bytes. */
export function sizeOf({ body }: Message): number {
  const isPlain = body.kind === 'text' && body.buttons === undefined;
  return overheadBytes + (isPlain ? body.text : JSON.stringify(body)).length;
}
