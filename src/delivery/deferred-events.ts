/**
 * Holds the frequent events that concern a whole crowd: reactions in large conversations, and changes of people. Sent at once, each would
 * delay all messages by thousands of writes. Instead, a subscriber gets them before its next message, or in a slow round through all
 * subscribers, and only the newest about each subject.
 */
import type { Clock, Timer } from '../base/clock.ts';
import type { AmendmentEvent } from '../chat/vocabulary/amendment-types.ts';
import type { StateChange } from '../chat/vocabulary/change-types.ts';
import type { AccountId, ChatEvent } from '../chat/vocabulary/types.ts';
import type { AmendmentPush, DeliveryView } from './ports.ts';
import { livePushOf } from './present-form.ts';

/** With fewer subscribers, or fewer members of a group, nothing waits. */
export const crowdReaders = 512;
/** Further events are delivered at once. */
export const maxDeferredEvents = 256;
/** A round takes a millisecond for each subscriber. */
const roundStep = { readers: 32, ms: 32 };

export interface DeferredReader {
  readonly account: AccountId;
  amended(push: AmendmentPush): void;
  changed(change: StateChange): void;
}

interface DeferredEvent {
  readonly subject: string;
  /** A later event has the same subject. */
  isSuperseded: boolean;
  deliver(reader: DeferredReader, isSuperseded: boolean): void;
}

export class DeferredEvents {
  readonly #view: DeliveryView;
  readonly #clock: Clock;
  /** In log order. Events are numbered from 0; `#first` is the number of the first one here. */
  readonly #events: DeferredEvent[] = [];
  #first = 0;
  /** Reader → number of the next event for it. */
  readonly #readers = new Map<DeferredReader, number>();
  #timer: Timer | null = null;

  constructor(view: DeliveryView, clock: Clock) {
    this.#view = view;
    this.#clock = clock;
  }

  get #end(): number {
    return this.#first + this.#events.length;
  }

  subscribe(reader: DeferredReader): void {
    this.#readers.set(reader, this.#end);
  }

  unsubscribe(reader: DeferredReader): void {
    this.#readers.delete(reader);
  }

  /** Call it in log order. Returns the account that caused the event, or null if the event must not wait. */
  defer(event: ChatEvent): AccountId | null {
    if (this.#readers.size < crowdReaders || this.#events.length >= maxDeferredEvents) return null;
    if (event.kind === 'amended') return this.#deferReaction(event);
    if (event.kind !== 'changed' || event.change.what !== 'person') return null;
    const { change } = event;
    this.#add(`${change.account}`, (reader, isSuperseded) => {
      if (!isSuperseded) reader.changed(change);
    });
    return change.account;
  }

  /** Call it before any message or amendment: a reader's cursor must not pass a reaction that it has not got. */
  deliverTo(reader: DeferredReader): void {
    if (this.#events.length === 0) return;
    const next = this.#readers.get(reader) ?? this.#end;
    if (next === this.#end) return;
    this.#readers.set(reader, this.#end);
    for (const event of this.#events.slice(next - this.#first)) event.deliver(reader, event.isSuperseded);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #deferReaction(event: AmendmentEvent): AccountId | null {
    const { conversation: id, sequence, change, by } = event.amendment;
    const conversation = this.#view.conversation(id);
    const isLarge =
      conversation?.kind === 'group'
        ? conversation.memberCount >= crowdReaders
        : conversation?.kind === 'lobby';
    const push = change.kind === 'reaction' && isLarge ? livePushOf(this.#view, event) : null;
    if (push === null) return null;
    const superseded = { ...push, isSuperseded: true } as const;
    this.#add(`${id} ${sequence}`, (reader, isSuperseded) => {
      if (this.#view.conversation(id)?.includes(reader.account) === true)
        reader.amended(isSuperseded ? superseded : push);
    });
    return by;
  }

  #add(subject: string, deliver: DeferredEvent['deliver']): void {
    for (const earlier of this.#events) earlier.isSuperseded ||= earlier.subject === subject;
    this.#events.push({ subject, isSuperseded: false, deliver });
    if (this.#timer === null) this.#beginRound();
  }

  #beginRound(): void {
    const readers = this.#readers.keys();
    const end = this.#end;
    const step = (): void => {
      for (let count = 0; count < roundStep.readers; count++) {
        const next = readers.next();
        if (next.done) {
          this.#endRound(end);
          return;
        }
        this.deliverTo(next.value);
      }
      this.#timer = this.#clock.after(roundStep.ms, step);
    };
    this.#timer = this.#clock.after(roundStep.ms, step);
  }

  /** All readers have the events below `end`. */
  #endRound(end: number): void {
    this.#events.splice(0, end - this.#first);
    this.#first = end;
    this.#timer = null;
    if (this.#events.length > 0) this.#beginRound();
  }
}
