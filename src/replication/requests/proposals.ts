import type { Clock, Timer } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import type { ProposalTag } from '../formats/envelope.ts';
import { type ForwardedProposal, FRAME_TARGET_BYTES } from '../formats/peer-frames.ts';
import type { Outcome, ProposalSource, RefusalCode } from '../ports/engine.ts';
import type { AppliedProposal } from '../replica/applier.ts';
import type { EngineTimings } from '../replica/driver.ts';
import { Backlog } from './backlog.ts';
import { GroupCommit } from './group-commit.ts';
import { SendWindow } from './send-window.ts';
import { type Waiter, Waiters } from './waiters.ts';

/** Where proposals go: to this node's log, or to the leader. */
export type Route =
  | { readonly kind: 'own'; readonly term: number }
  | { readonly kind: 'peer'; readonly node: number; readonly term: number };

/** Maximum number of proposals in one append or frame. */
const BATCH_PROPOSALS = 1_024;
/** Pause after a refusal (leadership transfer, full log), unless the leader changes. */
const RETRY_MS = 5;
/** A proposal that leaves the backlog with less time is refused: it might be applied only after its caller has given up. */
const MIN_TIME_LEFT_MS = 2_000;

export interface ProposalsOptions {
  readonly member: number;
  readonly bootId: number;
  readonly clock: Clock;
  readonly timings: EngineTimings;
  readonly route: () => Route | null;
  /** Appends to this node's log. False: certainly not appended. */
  readonly append: (proposals: readonly { tag: ProposalTag; command: Uint8Array }[]) => boolean;
  /** Sends to the leader. False: certainly not sent. */
  readonly forward: (node: number, term: number, proposals: readonly ForwardedProposal[]) => boolean;
  /** A majority of nodes is low on disk space. */
  readonly isLowOnSpace: () => boolean;
  /** See `EngineOptions.proposalGapMs`. */
  readonly gapMs?: (() => number) | undefined;
  /** Schedules a call of `flush`. */
  readonly wake: () => void;
}

/**
 * The proposals of this node's callers, sent in batches and repeated until their outcome is known.
 *
 * Invariant: a proposal gets a new counter only when it is certain that it is in no log under the old one. So it takes effect at most once.
 */
export class Proposals<Result> {
  readonly #options: ProposalsOptions;
  readonly #waiters = new Waiters<Result>();
  readonly #groupCommit: GroupCommit;
  readonly #window: SendWindow;
  readonly #backlog = new Backlog<Waiter<Result>>();
  /** Within the window, in order. May contain proposals that are done. */
  #unsent: Waiter<Result>[] = [];
  #counter = 0;
  /** Nodes with a new link: frames may have been lost with the old one. */
  readonly #relinked = new Set<number>();
  #retry: Timer | null = null;
  #appliedTerm = 0;
  #closed = false;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#groupCommit = new GroupCommit(options.clock, options.wake, options.gapMs);
    this.#window = new SendWindow(options.timings);
  }

  get waiting(): number {
    return this.#waiters.count;
  }

  get #hasRoom(): boolean {
    return this.#waiters.bytes - this.#backlog.bytes < this.#window.bytes;
  }

  propose(command: Uint8Array, source: ProposalSource = null): Promise<Outcome<Result>> {
    const code = this.#refusal(command);
    if (code !== null) return Promise.resolve({ kind: 'refused', code });
    return new Promise((resolve) => {
      const deadlineMs = this.#options.clock.monotonicMs() + limits.operationMs;
      const isHeld = this.#backlog.count > 0 || !this.#hasRoom;
      const waiter = this.#waiters.add(command, source, deadlineMs, resolve);
      if (isHeld) {
        waiter.state = 'held';
        this.#backlog.add(waiter);
      } else this.#unsent.push(waiter);
      this.#options.wake();
    });
  }

  #refusal(command: Uint8Array): RefusalCode | null {
    if (this.#closed) return 'UNAVAILABLE';
    if (this.#options.isLowOnSpace()) return 'LOW_SPACE';
    if (command.length > limits.commandBytes) return 'TOO_LONG';
    const { count, bytes } = this.#waiters;
    const full = count >= limits.proposalsInFlight || bytes + command.length > limits.proposalsInFlightBytes;
    return full ? 'BUSY' : null;
  }

  /** Sends waiting proposals. */
  flush(): void {
    if (this.#waiters.count === 0 || this.#retry !== null) return;
    const route = this.#options.route();
    if (route === null) return;
    // Repetitions first: the leader accepts ascending counters only.
    if (route.kind === 'peer' && this.#relinked.has(route.node)) {
      if (!this.#repeat(route)) return;
      this.#relinked.delete(route.node);
    }
    if (this.#backlog.count > 0) this.#fillWindow();
    const inWindow = this.#waiters.count - this.#backlog.count;
    if (this.#unsent.length === 0 || !this.#groupCommit.isDue(this.#unsent.length, inWindow)) return;
    while (this.#unsent.length > 0) {
      const batch = this.#nextBatch();
      if (batch.length > 0 && !this.#send(batch, route)) {
        this.#unsent = [...batch, ...this.#unsent];
        this.#retryLater();
        return;
      }
    }
  }

  #fillWindow(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const waiter of this.#backlog.takeWhile(() => this.#hasRoom)) {
      waiter.state = 'unsent';
      if (waiter.deadlineMs - nowMs >= MIN_TIME_LEFT_MS) this.#unsent.push(waiter);
      else {
        // Later ones of the source would overtake its repetition.
        for (const each of [waiter, ...this.#backlog.takeAll(waiter.source)])
          this.#waiters.resolve(each, { kind: 'refused', code: 'BUSY' });
      }
    }
  }

  #nextBatch(): Waiter<Result>[] {
    const batch: Waiter<Result>[] = [];
    let bytes = 0;
    let taken = 0;
    for (const waiter of this.#unsent) {
      if (batch.length >= BATCH_PROPOSALS || bytes >= FRAME_TARGET_BYTES) break;
      taken++;
      if (waiter.state === 'done') continue;
      batch.push(waiter);
      bytes += waiter.command.length;
    }
    this.#unsent = taken === this.#unsent.length ? [] : this.#unsent.slice(taken);
    return batch;
  }

  #send(batch: readonly Waiter<Result>[], route: Route): boolean {
    const first = this.#counter + 1;
    const isSent = this.#submit(batch, first, route);
    // Reuse counters only if they were never sent.
    if (isSent || route.kind === 'own') this.#counter += batch.length;
    if (!isSent) return false;
    let counter = first;
    for (const waiter of batch) this.#waiters.markSent(waiter, counter++, route.term, this.#window.ticks);
    return true;
  }

  #submit(batch: readonly Waiter<Result>[], first: number, route: Route): boolean {
    const { member, bootId, append, forward } = this.#options;
    if (route.kind === 'peer') {
      const proposals = batch.map(({ command }, i) => ({ counter: first + i, command }));
      return forward(route.node, route.term, proposals);
    }
    return append(batch.map(({ command }, i) => ({ tag: { member, bootId, counter: first + i }, command })));
  }

  /**
   * Repeats proposals to the same leader in the same term under the same counters: the leader skips those that it has. Returns false when
   * the link is full.
   */
  #repeat(route: Route & { readonly kind: 'peer' }): boolean {
    let batch: Waiter<Result>[] = [];
    let bytes = 0;
    const flush = (): boolean => {
      const proposals = batch.map(({ counter, command }) => ({ counter, command }));
      if (batch.length > 0 && !this.#options.forward(route.node, route.term, proposals)) return false;
      for (const waiter of batch) waiter.sendings++;
      batch = [];
      bytes = 0;
      return true;
    };
    for (const waiter of this.#waiters.sent()) {
      if (waiter.sentTerm !== route.term) continue;
      batch.push(waiter);
      bytes += waiter.command.length;
      if ((batch.length >= BATCH_PROPOSALS || bytes >= FRAME_TARGET_BYTES) && !flush()) return false;
    }
    return flush();
  }

  /** Retries at once: the new leader may accept what the old one refused. */
  leaderChanged(): void {
    this.#groupCommit.release();
    this.#retry?.cancel();
    this.#retry = null;
    this.#options.wake();
  }

  linkRenewed(node: number): void {
    this.#relinked.add(node);
    this.#options.wake();
  }

  /** The leader did not append these. */
  refused(counters: readonly number[]): void {
    const unsent: Waiter<Result>[] = [];
    for (const counter of counters) {
      const waiter = this.#waiters.byCounter(counter);
      // If a proposal was sent twice, the first one may be in the log: only an entry of a later term can tell.
      if (waiter === undefined || waiter.sendings !== 1) continue;
      this.#waiters.markUnsent(waiter);
      unsent.push(waiter);
    }
    if (unsent.length === 0) return;
    this.#unsent = [...unsent, ...this.#unsent];
    this.#retryLater();
  }

  /** Entries were applied on this node, the last one of `term`. */
  applied(proposals: readonly AppliedProposal<Result>[], term: number): void {
    const isFull = this.#backlog.count > 0;
    for (const { tag, index, result } of proposals) {
      const waiter = this.#waiters.byCounter(tag.counter);
      if (waiter === undefined) continue;
      this.#window.applied(waiter.command.length, waiter.sentTick, isFull);
      this.#waiters.resolve(waiter, { kind: 'applied', index, result });
    }
    if (isFull) this.#options.wake();
    if (term <= this.#appliedTerm) return;
    this.#appliedTerm = term;
    this.#reproposeLost(term);
  }

  isOwn(tag: ProposalTag): boolean {
    const { member, bootId } = this.#options;
    return (
      tag.member === member && tag.bootId === bootId && this.#waiters.byCounter(tag.counter) !== undefined
    );
  }

  /** Proposals of earlier terms that are not applied by now never will be. */
  #reproposeLost(term: number): void {
    const lost = this.#waiters.sent().filter(({ sentTerm }) => sentTerm < term);
    if (lost.length === 0) return;
    for (const waiter of lost) this.#waiters.markUnsent(waiter);
    this.#unsent = [...lost, ...this.#unsent];
    this.#options.wake();
  }

  /** A snapshot that ends in `term` replaced the state: proposals up to that term may be part of it. */
  snapshotInstalled(term: number): void {
    for (const waiter of this.#waiters.sent()) {
      if (waiter.sentTerm <= term) this.#waiters.resolve(waiter, { kind: 'unknown' });
    }
  }

  tick(nowMs: number): void {
    for (let first = this.#waiters.first; first !== null; first = this.#waiters.first) {
      if (first.deadlineMs > nowMs) break;
      if (first.state === 'sent') this.#window.timedOut();
      this.#end(first);
    }
    // Without a leader, nothing else removes them.
    if (this.#unsent[0]?.state === 'done')
      this.#unsent = this.#unsent.filter(({ state }) => state !== 'done');
    const isFull = this.#backlog.count > 0;
    this.#window.tick(isFull);
    if (isFull) this.#options.wake();
  }

  /** Refuses new proposals and ends the waiting ones. */
  close(): void {
    this.#groupCommit.release();
    this.#closed = true;
    this.#retry?.cancel();
    for (let first = this.#waiters.first; first !== null; first = this.#waiters.first) this.#end(first);
    this.#unsent = [];
  }

  /** Refuses new proposals. Waiting ones continue. */
  refuseNew(): void {
    this.#closed = true;
  }

  #end(waiter: Waiter<Result>): void {
    if (waiter.state === 'held') this.#backlog.remove(waiter);
    const outcome: Outcome<Result> =
      waiter.state === 'sent' ? { kind: 'unknown' } : { kind: 'refused', code: 'UNAVAILABLE' };
    this.#waiters.resolve(waiter, outcome);
  }

  #retryLater(): void {
    this.#retry ??= this.#options.clock.after(RETRY_MS, () => {
      this.#retry = null;
      this.#options.wake();
    });
  }
}
