/**
 * Defers events that concern a whole crowd, so that other messages do not wait behind thousands of writes. A reader gets them before its next
 * other message, or in a round through all readers. The round is fast for messages, edits, deletions and events of groups. It is slow for
 * reactions, pins, and settings of people and groups, of which only the newest about each subject is sent.
 */
import type { Clock, Timer } from '../base/clock.ts';
import type { AmendmentEvent } from '../chat/vocabulary/amendment-types.ts';
import type { StateChange } from '../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../chat/vocabulary/group-types.ts';
import type { AccountId, ChatEvent, ConversationId } from '../chat/vocabulary/types.ts';
import { hasMembers } from './audience.ts';
import { EventQueue } from './event-queue.ts';
import { Membership } from './membership.ts';
import type { DeliveryView } from './ports.ts';
import { livePushOf, type MessageEvent, messagePushOf } from './present-form.ts';
import type { Subscriber } from './subscriber.ts';
import { SupersedingList } from './superseding-list.ts';
import { weightOf } from './weight.ts';

/** Minimum number of readers on the node, and of members in the conversation. `notices`: the events of a slow round. */
export const crowdReaders = { notices: 512, messages: 2_048 };
export type CrowdSizes = typeof crowdReaders;
/** Further events are not deferred. */
export const maxDeferredEvents = 4_096;
/** Weight of a fast round; about one window of an outbox. Further events wait for later rounds if they have `crowdReaders.messages` readers. */
export const urgentPerRound = 256;
/** With more events the round is fast, so that it makes room before the limit is reached. */
export const maxSlowEvents = 256;
/** Further changes of people wait for later rounds. A calendar can set thousands of statuses at once, and each goes to every reader. */
export const peoplePerRound = 100;
/** A loop over readers ends its turn when `handed` has grown by this much. */
export const handedPerTurn = 8_192;
/** A step of a round ends after so many readers that got an event, or so many in all. A slow round pauses between steps. */
const roundStep = { served: 32, visited: 256, pauseMs: 32 };

type PersonChange = StateChange & { readonly what: 'person' };

interface DeferredEvent {
  /** One if absent. */
  readonly weight?: number;
  concerns(reader: Membership): boolean;
  deliver(reader: Subscriber, isSuperseded: boolean): void;
}

export class DeferredEvents {
  readonly #view: DeliveryView;
  readonly #turn: (action: () => void) => void;
  readonly #clock: Clock;
  /** In log order. Urgent events have no subject. */
  readonly #events = new SupersedingList<DeferredEvent>();
  readonly #urgent = new EventQueue();
  /** Their numbers in `#events`. */
  readonly #urgentNumbers: number[] = [];
  #handed = 0;
  /** For later rounds, one for each person: readers get the current state. Empty while there are no events. */
  readonly #waitingPeople = new Map<AccountId, PersonChange>();
  #peopleInRound = 0;
  /** Reader → number of the next event for it. */
  readonly #readers = new Map<Subscriber, number>();
  #pause: Timer | null = null;

  constructor(view: DeliveryView, turn: (action: () => void) => void, clock: Clock) {
    this.#view = view;
    this.#turn = turn;
    this.#clock = clock;
  }

  /** Counts the work of `deliverTo` and `deferGroupEvent`, as the weight of the events for each reader. */
  get handed(): number {
    return this.#handed;
  }

  /** Urgent events that wait for later rounds. */
  get waiting(): number {
    return this.#urgent.length - this.#urgent.countToReach(urgentPerRound);
  }

  get waitingWeight(): number {
    return Math.max(0, this.#urgent.weight - urgentPerRound);
  }

  /** Of the urgent events of the conversation, in any round. */
  weightIn(conversation: ConversationId): number {
    return this.#urgent.weightIn(conversation);
  }

  subscribe(reader: Subscriber): void {
    this.#readers.set(reader, this.#events.end);
  }

  unsubscribe(reader: Subscriber): void {
    this.#readers.delete(reader);
  }

  /** Call it in log order. Returns the account that caused the event, or null if the event is not deferred. */
  defer(event: ChatEvent, least: CrowdSizes): AccountId | null {
    if (this.#readers.size < least.notices || this.#events.length >= maxDeferredEvents) return null;
    if (event.kind === 'message') return this.#deferMessage(event, least);
    if (event.kind === 'amended') return this.#deferAmendment(event, least);
    return event.kind === 'changed' ? this.#deferChange(event.change, least) : null;
  }

  /** For all readers but the person's own. False if it is not deferred. */
  deferPerson(change: PersonChange, least: CrowdSizes): boolean {
    if (this.#readers.size < least.notices) return false;
    // Living accounts are limited, deleted ones are not.
    if (change.freedName !== undefined && this.#waitingPeople.size >= maxDeferredEvents) return false;
    this.#waitingPeople.set(change.account, change);
    this.#admitPeople();
    return true;
  }

  /** Stores the readers with the event, since the group may change or be deleted before delivery. False if it is not deferred. */
  deferGroupEvent(event: GroupEvent, readers: readonly Subscriber[], least: CrowdSizes): boolean {
    const isFull = this.#urgent.weight >= urgentPerRound || this.#events.length >= maxDeferredEvents;
    if (isFull || readers.length < least.messages) return false;
    const accounts = new Set(readers.map(({ account }) => account));
    this.#handed += readers.length;
    this.#addUrgent(event, {
      concerns: ({ account }) => accounts.has(account),
      deliver: (reader) => reader.group(event),
    });
    return true;
  }

  /** Call it before giving the reader a later event: its cursor must not pass a deferred one. False if none concerned it. */
  deliverTo(reader: Subscriber, end = this.#events.end): boolean {
    const events = this.#events;
    if (events.length === 0) return false;
    const next = this.#readers.get(reader) ?? end;
    if (next >= end) return false;
    this.#readers.set(reader, end);
    const unseen = reader.wantsEveryReaction ? events.allBetween(next, end) : events.newestBetween(next, end);
    this.#handed += unseen.length;
    const membership = new Membership(this.#view, reader.account);
    let isServed = false;
    for (const { event, isSuperseded } of unseen) {
      if (!event.concerns(membership)) continue;
      isServed = true;
      this.#handed += (event.weight ?? 1) - 1;
      event.deliver(reader, isSuperseded);
    }
    return isServed;
  }

  stop(): void {
    this.#pause?.cancel();
    this.#readers.clear();
    this.#removeBefore(this.#events.end);
    this.#waitingPeople.clear();
  }

  #deferMessage(event: MessageEvent, least: CrowdSizes): AccountId | null {
    const { conversation: id, sequence, from } = event.message;
    if (!this.#takesUrgent(id, least)) return null;
    const push = messagePushOf(this.#view, event);
    this.#addUrgent(event, {
      weight: weightOf(event),
      concerns: (reader) => reader.isIn(id, sequence),
      deliver: (reader) => reader.message(push),
    });
    return from;
  }

  #deferAmendment(event: AmendmentEvent, least: CrowdSizes): AccountId | null {
    const { conversation: id, sequence, change, by } = event.amendment;
    const isReaction = change.kind === 'reaction';
    if (!(isReaction ? this.#isCrowded(id, least.notices) : this.#takesUrgent(id, least))) return null;
    const push = livePushOf(this.#view, event);
    if (push === null) return null;
    const deferred: DeferredEvent = {
      weight: weightOf(event),
      concerns: (reader) => reader.isIn(id),
      deliver: (reader) => reader.amended(push),
    };
    if (isReaction) this.#add(`${id} ${sequence}`, deferred);
    else this.#addUrgent(event, deferred);
    return by;
  }

  #admitPeople(): void {
    for (const [person, change] of this.#waitingPeople) {
      if (this.#peopleInRound === peoplePerRound) return;
      this.#waitingPeople.delete(person);
      if (change.freedName === undefined && this.#view.accountById(person) === undefined) continue;
      this.#peopleInRound += 1;
      this.#addChange(change, `${person}`, ({ account }) => account !== person);
    }
  }

  #deferChange(change: StateChange, least: CrowdSizes): AccountId | null {
    if (!('by' in change) || !this.#isCrowded(change.conversation, least.notices)) return null;
    const id = change.conversation;
    const subject = `${id} ${change.what} ${change.what === 'pin' ? change.sequence : change.field}`;
    this.#addChange(change, subject, (reader) => reader.isIn(id));
    return change.by;
  }

  #addChange(change: StateChange, subject: string, concerns: DeferredEvent['concerns']): void {
    const deliver: DeferredEvent['deliver'] = (reader, isSuperseded) => {
      if (!isSuperseded) reader.changed(change);
    };
    this.#add(subject, { concerns, deliver });
  }

  #takesUrgent(id: ConversationId, least: CrowdSizes): boolean {
    return this.#isCrowded(id, (this.#urgent.weight < urgentPerRound ? least : crowdReaders).messages);
  }

  /** Whether the node has at least so many readers, and the conversation so many members. */
  #isCrowded(id: ConversationId, least: number): boolean {
    return this.#readers.size >= least && hasMembers(this.#view.conversation(id), least);
  }

  #addUrgent(event: ChatEvent, deferred: DeferredEvent): void {
    this.#urgent.push(event);
    this.#urgentNumbers.push(this.#events.end);
    this.#add(null, deferred);
  }

  #add(subject: string | null, event: DeferredEvent): void {
    this.#events.add(subject, event);
    // A round runs whenever there are events.
    if (this.#events.length === 1) this.#beginRound();
  }

  /** The number of the first event that this round does not deliver. Never decreases. */
  get #roundLimit(): number {
    return this.#urgentNumbers[this.#urgent.countToReach(urgentPerRound)] ?? this.#events.end;
  }

  #beginRound(): void {
    this.#scheduleStep(this.#readers.keys(), this.#roundLimit);
  }

  /** The round brings all readers to the event numbered `end`, or further. */
  #scheduleStep(readers: Iterator<Subscriber>, end: number): void {
    const step = (): void => this.#step(readers, end);
    if (this.#urgent.length > 0 || this.#events.length > maxSlowEvents) this.#turn(step);
    else this.#pause = this.#clock.after(roundStep.pauseMs, step);
  }

  #step(readers: Iterator<Subscriber>, end: number): void {
    const mostHanded = this.#handed + handedPerTurn;
    const limit = this.#roundLimit;
    for (let served = 0, visited = 0; served < roundStep.served && visited < roundStep.visited; visited++) {
      const next = readers.next();
      if (next.done) {
        this.#endRound(end);
        return;
      }
      if (this.deliverTo(next.value, limit)) served++;
      if (this.#handed >= mostHanded) break;
    }
    this.#scheduleStep(readers, end);
  }

  #removeBefore(end: number): void {
    const removed = this.#events.removeBefore(end);
    const urgent = removed.filter(({ subject }) => subject === null).length;
    this.#urgent.removeFirst(urgent);
    this.#urgentNumbers.splice(0, urgent);
  }

  #endRound(end: number): void {
    this.#removeBefore(end);
    if (this.#events.length > 0) this.#beginRound();
    this.#peopleInRound = 0;
    this.#admitPeople();
  }
}
