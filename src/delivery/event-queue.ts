import type { ChatEvent, ConversationId } from '../chat/vocabulary/types.ts';

/** Null unless the event is a message or an amendment. */
export function conversationOf(event: ChatEvent): ConversationId | null {
  if (event.kind === 'message') return event.message.conversation;
  return event.kind === 'amended' ? event.amendment.conversation : null;
}

/** Events in log order. Messages and amendments are also counted by conversation. */
export class EventQueue {
  readonly #events: ChatEvent[] = [];
  readonly #counts = new Map<ConversationId, number>();

  get length(): number {
    return this.#events.length;
  }

  countOf(conversation: ConversationId): number {
    return this.#counts.get(conversation) ?? 0;
  }

  at(position: number): ChatEvent | undefined {
    return this.#events[position];
  }

  push(event: ChatEvent): void {
    this.#events.push(event);
    this.#count(event, 1);
  }

  removeFirst(count: number): void {
    for (const event of this.#events.splice(0, count)) this.#count(event, -1);
  }

  #count(event: ChatEvent, change: number): void {
    const conversation = conversationOf(event);
    if (conversation === null) return;
    const count = this.countOf(conversation) + change;
    if (count === 0) this.#counts.delete(conversation);
    else this.#counts.set(conversation, count);
  }
}
