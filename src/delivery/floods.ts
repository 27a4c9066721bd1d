/**
 * Finds conversations that are written faster than they are delivered. Their events pile up in the hub's queue if the node is too slow,
 * and in the outboxes if the network or the readers are. Either way, other messages wait behind them.
 */
import type { Clock } from '../base/clock.ts';
import type { ChatEvent, ConversationId } from '../chat/vocabulary/types.ts';
import { conversationOf } from './event-queue.ts';
import type { Subscriber } from './subscriber.ts';

/** A conversation is flooded if more than `events` wait in total, and it has more than `deliveries` outstanding, both by weight. */
export const maxQueued = { events: 64, deliveries: 256 };
/** A conversation's outboxes are checked once in so many messages, and once in so many amendments. */
export const sampleEvery = 64;
/** The share of readers that may be backlogged. Less than half, because TCP divides a saturated link unevenly. */
const toleratedShare = 1 / 4;
/** Fewer backlogged accounts are just slow readers. */
export const minAccounts = 4;
/** Outboxes count for this long after the last sample, so slow readers do not prolong a flood that has stopped. */
export const sampleLifetimeMs = 10_000;
/** Further floods are ignored until one ends. */
export const maxFloods = 64;

export interface FloodPorts {
  /** The weight of the events that `Hub.waiting` counts. */
  readonly waiting: () => number;
  readonly undeliveredIn: (conversation: ConversationId) => number;
  readonly readersOf: (
    conversation: ConversationId,
  ) => readonly Pick<Subscriber, 'account' | 'isBacklogged'>[];
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

export class Floods {
  readonly #ports: FloodPorts;
  /** Flooded conversation → the time until which its outboxes count. */
  readonly #floods = new Map<ConversationId, number>();

  constructor(ports: FloodPorts) {
    this.#ports = ports;
  }

  get size(): number {
    return this.#floods.size;
  }

  /** Call it before the events are delivered: a large batch briefly fills the outboxes of fast readers too. */
  sample(events: readonly ChatEvent[]): void {
    for (const event of events) {
      const conversation = isSample(event) ? conversationOf(event) : null;
      if (conversation !== null && this.#fillsOutboxes(conversation)) this.#add(conversation);
    }
  }

  /** Call it after the event is queued or deferred. */
  queued(event: ChatEvent): void {
    const conversation = conversationOf(event);
    if (conversation === null || this.#floods.has(conversation)) return;
    if (this.#fillsQueue(conversation)) this.#add(conversation);
  }

  /** Drops the floods that have ended, and returns the others. */
  refresh(): ConversationId[] {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [conversation, untilMs] of this.#floods) {
      const lasts = this.#fillsQueue(conversation) || (nowMs < untilMs && this.#fillsOutboxes(conversation));
      if (!lasts) this.#floods.delete(conversation);
    }
    return [...this.#floods.keys()];
  }

  #add(conversation: ConversationId): void {
    if (this.#floods.size < maxFloods || this.#floods.has(conversation))
      this.#floods.set(conversation, this.#ports.clock.monotonicMs() + sampleLifetimeMs);
  }

  #fillsQueue(conversation: ConversationId): boolean {
    const { waiting, undeliveredIn, readersOf } = this.#ports;
    const weight = waiting() > maxQueued.events ? undeliveredIn(conversation) : 0;
    return weight > 0 && weight * readersOf(conversation).length > maxQueued.deliveries;
  }

  #fillsOutboxes(conversation: ConversationId): boolean {
    const readers = this.#ports.readersOf(conversation);
    const behind = readers.filter(({ isBacklogged }) => isBacklogged);
    return (
      behind.length > toleratedShare * readers.length &&
      new Set(behind.map(({ account }) => account)).size >= minAccounts
    );
  }
}

function isSample(event: ChatEvent): boolean {
  if (event.kind === 'message') return event.message.sequence % sampleEvery === 0;
  return event.kind === 'amended' && event.amendment.revision % sampleEvery === 0;
}
