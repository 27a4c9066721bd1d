import { assert } from '../../base/assert.ts';
import { SequenceMap } from '../../base/sequence-map.ts';
import type { Outcome, ProposalSource } from '../ports/engine.ts';

const NO_COMMAND = new Uint8Array(0);

/**
 * A proposal that its caller waits for.
 *
 * `held` (in the backlog) and `unsent`: certainly in no log. `sent`: passed to the leader of `sentTerm`, who may have appended it. Terms
 * never decrease along the log, so a proposal that is not applied before the first entry of a later term never will be.
 */
export interface Waiter<Result> {
  command: Uint8Array;
  readonly source: ProposalSource;
  readonly deadlineMs: number;
  readonly resolve: (outcome: Outcome<Result>) => void;
  state: 'held' | 'unsent' | 'sent' | 'done';
  /** Identifies the proposal to leaders. Ascending; 0 while unsent. */
  counter: number;
  sentTerm: number;
  sentTick: number;
  /** How often it was sent under this counter. */
  sendings: number;
  /** Linked list in order of deadlines. */
  before: Waiter<Result> | null;
  after: Waiter<Result> | null;
}

/** The waiting proposals of this node, oldest first, with constant-time access by counter and constant-time removal. */
export class Waiters<Result> {
  readonly #byCounter = new SequenceMap<Waiter<Result>>();
  #first: Waiter<Result> | null = null;
  #last: Waiter<Result> | null = null;
  #count = 0;
  #bytes = 0;

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get first(): Waiter<Result> | null {
    return this.#first;
  }

  add(
    command: Uint8Array,
    source: ProposalSource,
    deadlineMs: number,
    resolve: (outcome: Outcome<Result>) => void,
  ): Waiter<Result> {
    assert(deadlineMs >= (this.#last?.deadlineMs ?? 0), 'all proposals have the same timeout');
    const waiter: Waiter<Result> = {
      command,
      source,
      deadlineMs,
      resolve,
      state: 'unsent',
      counter: 0,
      sentTerm: 0,
      sentTick: 0,
      sendings: 0,
      before: this.#last,
      after: null,
    };
    if (this.#last === null) this.#first = waiter;
    else this.#last.after = waiter;
    this.#last = waiter;
    this.#count++;
    this.#bytes += command.length;
    return waiter;
  }

  byCounter(counter: number): Waiter<Result> | undefined {
    return this.#byCounter.get(counter);
  }

  /** Counters ascend, which keeps the map in sending order. */
  markSent(waiter: Waiter<Result>, counter: number, term: number, tick: number): void {
    waiter.state = 'sent';
    waiter.counter = counter;
    waiter.sentTerm = term;
    waiter.sentTick = tick;
    waiter.sendings = 1;
    this.#byCounter.set(counter, waiter);
  }

  markUnsent(waiter: Waiter<Result>): void {
    this.#byCounter.delete(waiter.counter);
    waiter.state = 'unsent';
    waiter.counter = 0;
    waiter.sendings = 0;
  }

  /** In sending order. */
  sent(): readonly Waiter<Result>[] {
    return this.#byCounter.values();
  }

  resolve(waiter: Waiter<Result>, outcome: Outcome<Result>): void {
    if (waiter.state === 'done') return;
    if (waiter.state === 'sent') this.#byCounter.delete(waiter.counter);
    waiter.state = 'done';
    const { before, after } = waiter;
    if (before === null) this.#first = after;
    else before.after = after;
    if (after === null) this.#last = before;
    else after.before = before;
    waiter.before = null;
    waiter.after = null;
    this.#count--;
    this.#bytes -= waiter.command.length;
    waiter.command = NO_COMMAND;
    waiter.resolve(outcome);
  }
}
