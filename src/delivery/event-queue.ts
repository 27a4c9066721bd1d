import type { ChatEvent, ConversationId } from '../chat/vocabulary/types.ts';
import { weightOf } from './weight.ts';

/** Null unless the event is a message or an amendment. */
export function conversationOf(event: ChatEvent): ConversationId | null {
  if (event.kind === 'message') return event.message.conversation;
  return event.kind === 'amended' ? event.amendment.conversation : null;
}

/** Events in log order, and their weight: in total, and of the messages and amendments of each conversation. */
export class EventQueue {
  readonly #entries: { readonly event: ChatEvent; readonly weight: number }[] = [];
  readonly #weights = new Map<ConversationId, number>();
  #weight = 0;

  get length(): number {
    return this.#entries.length;
  }

  get weight(): number {
    return this.#weight;
  }

  weightIn(conversation: ConversationId): number {
    return this.#weights.get(conversation) ?? 0;
  }

  /** How many events, from `start` on, it takes to reach the weight; all of them if they weigh less. */
  countToReach(weight: number, start = 0): number {
    let end = start;
    for (let sum = 0; sum < weight && end < this.length; end++) sum += this.#entries[end]?.weight ?? 0;
    return end - start;
  }

  at(position: number): ChatEvent | undefined {
    return this.#entries[position]?.event;
  }

  push(event: ChatEvent): void {
    const weight = weightOf(event);
    this.#entries.push({ event, weight });
    this.#addWeight(event, weight);
  }

  removeFirst(count: number): void {
    for (const { event, weight } of this.#entries.splice(0, count)) this.#addWeight(event, -weight);
  }

  #addWeight(event: ChatEvent, change: number): void {
    this.#weight += change;
    const conversation = conversationOf(event);
    if (conversation === null) return;
    const weight = this.weightIn(conversation) + change;
    if (weight === 0) this.#weights.delete(conversation);
    else this.#weights.set(conversation, weight);
  }
}
