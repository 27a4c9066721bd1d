/**
 * Distributes the events of applied entries to the subscribers on this node, in log order. The cost of an entry depends on its readers, not
 * on the number of connections. Large groups are served in slices, between which the node does other work.
 */
import { assert, unreachable } from '../base/assert.ts';
import type { Clock } from '../base/clock.ts';
import type { AmendmentEvent } from '../chat/vocabulary/amendment-types.ts';
import type { StateChange } from '../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../chat/vocabulary/group-types.ts';
import type { AccountId, ChatEvent, CursorAdvance } from '../chat/vocabulary/types.ts';
import { Audience } from './audience.ts';
import { type CrowdSizes, crowdReaders, DeferredEvents, handedPerTurn } from './deferred-events.ts';
import { EventQueue } from './event-queue.ts';
import { Floods } from './floods.ts';
import { addTo, type Lists, removeFrom } from './listener-lists.ts';
import { LoginWatches } from './login-watches.ts';
import { MemberSelection } from './member-selection.ts';
import type { DeliveryView, Push } from './ports.ts';
import { livePushOf, type MessageEvent, messagePushOf } from './present-form.ts';
import type { Subscriber } from './subscriber.ts';
import { weightOf } from './weight.ts';

/** Subscribers served in one slice, which takes a few milliseconds. */
export const sliceReaders = 256;
/** A slice delivers consecutive messages of one conversation together, until they have this weight. */
export const runWeight = 64;
/** Events that wait behind a large one. Beyond it every subscriber reads from the store. */
export const waitingEvents = 10_000;
/** Limits the weight that one turn delivers to groups that fit in a slice. Further events are queued, so that `Floods` sees them. */
export const unslicedPerTurn = 4_096;
/** Replaces `crowdReaders` for events that had to wait. Deferred events share a round, and so a write to each reader: the hub catches up. */
const crowdWhenBehind = { notices: sliceReaders, messages: sliceReaders };

type Action = (subscriber: Subscriber) => void;

export class Hub {
  readonly logins: LoginWatches;
  readonly floods: Floods;
  /** Outboxes count themselves here while events wait behind their full window. */
  stalledReaders = 0;
  readonly #view: DeliveryView;
  readonly #turn: (action: () => void) => void;
  readonly #subscribers = new Set<Subscriber>();
  readonly #byAccount: Lists<AccountId, Subscriber> = new Map();
  readonly #audience: Audience<Subscriber>;
  readonly #deferred: DeferredEvents;
  #index: number;
  /** Events that wait behind the one that is delivered in slices, in log order. */
  readonly #waiting = new EventQueue();
  #slicing = false;
  #unsliced = 0;
  #mostHanded = 0;
  #overflows = 0;

  /** `index`: entries up to it count as delivered. `turn` runs the action once, after other pending work. */
  constructor(view: DeliveryView, index: number, turn: (action: () => void) => void, clock: Clock) {
    this.logins = new LoginWatches(view);
    this.#view = view;
    this.#index = index;
    this.#turn = turn;
    this.#audience = new Audience(view, new MemberSelection(this.#byAccount));
    this.#deferred = new DeferredEvents(view, turn, clock);
    this.floods = new Floods({
      waiting: () => this.#waiting.weight + this.#deferred.waitingWeight,
      undeliveredIn: (id) => this.#waiting.weightIn(id) + this.#deferred.weightIn(id),
      readersOf: (id) => this.#audience.membersOf(id),
      clock,
    });
  }

  /** Number of events that wait behind a large one, or for a later round through a crowd. */
  get waiting(): number {
    return this.#waiting.length + this.#deferred.waiting;
  }

  /** How often a client was too slow for its outbox and had to read from the store. */
  get overflows(): number {
    return this.#overflows;
  }

  countOverflow(): void {
    this.#overflows += 1;
  }

  /** Log index up to which events were delivered; a large event may still be in progress. Never decreases. */
  get index(): number {
    return this.#index;
  }

  get subscribers(): number {
    return this.#subscribers.size;
  }

  subscribe(subscriber: Subscriber): () => void {
    this.#subscribers.add(subscriber);
    this.#deferred.subscribe(subscriber);
    addTo(this.#byAccount, subscriber.account, subscriber);
    return () => {
      this.#subscribers.delete(subscriber);
      this.#deferred.unsubscribe(subscriber);
      removeFrom(this.#byAccount, subscriber.account, subscriber);
    };
  }

  publish(applied: { readonly index: number; readonly events: readonly ChatEvent[] }): void {
    assert(applied.index >= this.#index, 'applied entries are reported in log order');
    this.#index = applied.index;
    this.#beginTurn();
    this.floods.sample(applied.events);
    for (const event of applied.events) {
      if (event.kind === 'message' && this.#subscribers.size === 0) continue;
      // End sessions at once, ahead of waiting events.
      if (this.logins.handle(event)) continue;
      this.#route(event);
      // Clients know people by name, and somebody else may take this one next.
      if (event.kind === 'account-deleted')
        this.#route({
          kind: 'changed',
          change: { what: 'person', account: event.account, freedName: event.name },
        });
    }
  }

  #route(event: ChatEvent): void {
    if (this.#skipsQueue(event)) this.#deliver(event);
    else if (this.#slicing || this.#isTurnSpent) this.#queue(event);
    else if (this.#defer(event)) return;
    else if (this.#isLarge(event)) this.#queue(event);
    else this.#deliver(event);
  }

  stalled(): void {
    for (const subscriber of this.#subscribers) subscriber.stalled?.();
  }

  stop(): void {
    this.#deferred.stop();
  }

  #beginTurn(): void {
    this.#unsliced = 0;
    this.#mostHanded = this.#deferred.handed + handedPerTurn;
  }

  get #isTurnSpent(): boolean {
    return this.#unsliced >= unslicedPerTurn || this.#deferred.handed >= this.#mostHanded;
  }

  /** These come in thousands and would overflow the queue. At most one account is told, and the order does not matter. */
  #skipsQueue(event: ChatEvent): boolean {
    if (event.kind !== 'cursor-advanced')
      return (
        event.kind === 'trimmed' || event.kind === 'direct-deleted' || event.kind === 'account-registered'
      );
    return this.#view.conversation(event.advance.conversation)?.kind !== 'direct';
  }

  /** False if the event is not deferred. The account that caused it gets it at once. */
  #defer(event: ChatEvent, least = crowdReaders): boolean {
    if (event.kind === 'changed' && event.change.what === 'person') {
      const { change } = event;
      const isDeferred = this.#deferred.deferPerson(change, least);
      if (isDeferred) this.#notifyAccount(change.account, (own) => own.changed(change));
      return isDeferred;
    }
    const by = this.#deferred.defer(event, least);
    if (by === null) return false;
    this.floods.queued(event);
    this.#notifyAccount(by, (own) => this.#deferred.deliverTo(own));
    return true;
  }

  /** A snapshot replaced the state: every subscriber reads from the store, from its own position. */
  reset(index: number): void {
    this.#index = Math.max(index, this.#index);
    this.logins.reset();
    for (const [account, subscribers] of this.#byAccount) {
      const isDeleted = this.#view.accountById(account) === undefined;
      for (const subscriber of subscribers) {
        if (isDeleted) subscriber.accountDeleted();
        else subscriber.reset();
      }
    }
  }

  #deliver(event: ChatEvent): void {
    switch (event.kind) {
      case 'message':
        this.#deliverMessage(event);
        return;
      case 'amended':
        this.#deliverAmended(event, (readers, deliver) => {
          for (const reader of readers) deliver(reader);
        });
        return;
      case 'changed':
        for (const reader of this.#audience.of(event)) this.#deliverChange(reader, event.change);
        return;
      case 'cursor-advanced':
        this.#notifyAdvanced(event.advance);
        return;
      case 'receipt':
        this.#notifyAccount(event.receipt.from, (subscriber) => subscriber.receipt(event.receipt));
        return;
      case 'account-deleted':
        this.#notifyAccount(event.account, (subscriber) => subscriber.accountDeleted());
        return;
      // `publish` handles these.
      case 'session-ended':
      case 'token-ended':
      case 'credential-changed':
        return;
      // No client is notified of these.
      case 'trimmed':
      case 'direct-deleted':
      case 'account-registered':
        return;
      case 'group-created':
      case 'group-renamed':
      case 'group-deleted':
      case 'member-joined':
      case 'member-left':
      case 'member-entered':
      case 'member-exited':
      case 'owner-changed':
        for (const reader of this.#audience.ofGroupEvent(event)) this.#deliverGroupEvent(reader, event);
        return;
      default:
        unreachable(event);
    }
  }

  #deliverMessage(event: MessageEvent): void {
    const { message } = event;
    const push = messagePushOf(this.#view, event);
    const deliver: Action = (reader) => {
      this.#deferred.deliverTo(reader);
      reader.message(push);
    };
    if (message.to === null) {
      const readers = this.#audience.readersOf(message);
      this.#unsliced += readers.length * weightOf(event);
      for (const reader of readers) deliver(reader);
      return;
    }
    this.#notifyAccount(message.from, deliver);
    if (message.to !== message.from) this.#notifyAccount(message.to, deliver);
  }

  /** To all members: each may have read the message, whenever they joined. */
  #deliverAmended(
    event: AmendmentEvent,
    deliverAll: (readers: readonly Subscriber[], deliver: Action) => void,
  ): void {
    const push = livePushOf(this.#view, event);
    if (push === null) return;
    deliverAll(this.#audience.membersOf(event.amendment.conversation), (reader) => {
      this.#deferred.deliverTo(reader);
      reader.amended(push);
    });
  }

  /** After the deferred messages, which may have the group's earlier name. */
  #deliverGroupEvent(reader: Subscriber, event: GroupEvent): void {
    this.#deferred.deliverTo(reader);
    reader.group(event);
  }

  /** Delivers deferred events before a change of a conversation: an unpin must not overtake its pin. */
  #deliverChange(reader: Subscriber, change: StateChange): void {
    if ('by' in change) this.#deferred.deliverTo(reader);
    this.#unsliced += 1;
    reader.changed(change);
  }

  #isLarge(event: ChatEvent): boolean {
    return this.#subscribers.size > sliceReaders && this.#audience.of(event).length > sliceReaders;
  }

  #notifyAdvanced(advance: CursorAdvance): void {
    const { account, conversation: id, read: sequence } = advance;
    if (sequence > 0) {
      this.#notifyAccount(account, (own) =>
        own.changed({ what: 'read', account, conversation: id, sequence }),
      );
    }
    const conversation = this.#view.conversation(id);
    // Groups get no progress notices; clients ask for the progress.
    if (conversation?.kind !== 'direct') return;
    for (const member of conversation.members) {
      if (member === account) continue;
      this.#notifyAccount(member, (subscriber) => subscriber.advanced(advance));
    }
  }

  #notifyAccount(account: AccountId, deliver: Action): void {
    const subscribers = this.#byAccount.get(account);
    if (subscribers !== undefined) for (const subscriber of subscribers) deliver(subscriber);
  }

  #queue(event: ChatEvent): void {
    this.#waiting.push(event);
    this.floods.queued(event);
    if (this.#waiting.length > waitingEvents) {
      this.#waiting.removeFirst(this.#waiting.length);
      this.reset(this.#index);
    } else if (!this.#slicing) {
      // Deliver together what is applied together.
      this.#slicing = true;
      this.#turn(() => this.#drain(crowdReaders));
    }
  }

  /** Delivers waiting events, up to the first slice of the next large one. */
  #drain(least: CrowdSizes): void {
    this.#slicing = false;
    this.#beginTurn();
    let sentCount = 0;
    while (!this.#slicing) {
      const event = this.#waiting.at(sentCount);
      if (event === undefined) break;
      if (this.#isTurnSpent) {
        this.#slicing = true;
        this.#turn(() => this.#drain(crowdWhenBehind));
      } else if (this.#defer(event, least)) sentCount += 1;
      else sentCount += this.#deliverWaiting(event, sentCount, least);
    }
    this.#waiting.removeFirst(sentCount);
  }

  /** Returns the number of events, from this one at `position`, whose delivery has begun. */
  #deliverWaiting(event: ChatEvent, position: number, least: CrowdSizes): number {
    const run = event.kind === 'message' && this.#isLarge(event) ? this.#runFrom(position) : [];
    if (run.length > 0) this.#deliverRun(run);
    else if (event.kind === 'amended')
      this.#deliverAmended(event, (readers, deliver) => this.#deliverSlice(readers, deliver, 0));
    else if (event.kind === 'changed')
      this.#deliverSlice(this.#audience.of(event), (reader) => this.#deliverChange(reader, event.change), 0);
    else if ('group' in event) this.#spreadGroupEvent(event, least);
    else this.#deliver(event);
    return Math.max(1, run.length);
  }

  #spreadGroupEvent(event: GroupEvent, least: CrowdSizes): void {
    const readers = this.#audience.ofGroupEvent(event);
    if (!this.#deferred.deferGroupEvent(event, readers, least))
      this.#deliverSlice(readers, (reader) => this.#deliverGroupEvent(reader, event), 0);
    else if ('account' in event) this.#notifyAccount(event.account, (own) => this.#deferred.deliverTo(own));
  }

  /** The message at `start` and those of the same conversation that follow it; empty if there is none. */
  #runFrom(start: number): readonly Push[] {
    const run: Push[] = [];
    const most = this.#waiting.countToReach(runWeight, start);
    while (run.length < most) {
      const event = this.#waiting.at(start + run.length);
      if (event?.kind !== 'message') break;
      const { message } = event;
      if (run[0] !== undefined && run[0].message.conversation !== message.conversation) break;
      run.push(messagePushOf(this.#view, event));
    }
    return run;
  }

  #deliverRun(run: readonly Push[]): void {
    const [first, last] = [run[0], run.at(-1)];
    if (first === undefined || last === undefined) return;
    const conversation = this.#view.conversation(first.message.conversation);
    const deliver: Action = (reader) => {
      this.#deferred.deliverTo(reader);
      const behind = conversation?.joinedBehind(reader.account) ?? 0;
      for (const push of run) if (push.message.sequence > behind) reader.message(push);
    };
    this.#deliverSlice(this.#audience.readersOf(last.message), deliver, 0);
  }

  /** Returns whether this slice was the last. */
  #deliverSlice(readers: readonly Subscriber[], deliver: Action, from: number): boolean {
    const to = Math.min(readers.length, from + sliceReaders);
    const mostHanded = this.#deferred.handed + handedPerTurn;
    let at = from;
    for (; at < to && this.#deferred.handed < mostHanded; at++) {
      const reader = readers[at];
      // Subscribers may have left in the meantime.
      if (reader !== undefined && this.#subscribers.has(reader)) deliver(reader);
    }
    if (at === readers.length) return true;
    this.#slicing = true;
    this.#turn(() => {
      if (this.#deliverSlice(readers, deliver, at)) this.#drain(crowdWhenBehind);
    });
    return false;
  }
}
