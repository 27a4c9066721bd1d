import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { NONE, type ReadState } from '../../raft/index.ts';
import { ByteWriter } from '../formats/bytes.ts';
import type { Replica } from '../replica/replica.ts';

/** A request without an answer is repeated: a message was lost, or the leader changed. */
const RETRY_MS = 200;
const MAX_WAITING = 65_536;
/** Barriers that pass at once. Their callers continue before any I/O, so thousands of them would hold up heartbeats. */
const SLICE_BARRIERS = 64;

interface Waiter {
  readonly deadlineMs: number;
  /** Replaces the deadline while there is a leader, or has been one within `limits.operationMs`. */
  readonly patientUntilMs: number;
  readonly resolve: () => void;
  readonly reject: (error: CodedError) => void;
  /** Called with the read index as soon as it is known. */
  readonly onIndex: ((index: number) => void) | null;
}

export interface ReadsOptions {
  readonly member: number;
  readonly bootId: number;
  readonly clock: Clock;
  /** Null while this node takes no part. */
  readonly replica: () => Pick<Replica<unknown, unknown>, 'leader' | 'appliedIndex' | 'readIndex'> | null;
  /** Schedules a call of `flush`. */
  readonly wake: () => void;
}

/**
 * Barriers for linearizable reads. One read-index request (thesis §6.4) serves all barriers that wait when it is sent. Later barriers
 * need the next request, because the index of this one may be older than their call.
 */
export class Reads {
  readonly #options: ReadsOptions;
  /** Not covered by a request yet. */
  #waiting: Waiter[] = [];
  #request: { readonly context: Buffer; readonly waiters: Waiter[]; sentMs: number } | null = null;
  /** Waiting until their read index is applied. Indexes ascend. */
  #confirmed: { readonly index: number; readonly waiters: Waiter[] }[] = [];
  #leaderSeenMs = Number.NEGATIVE_INFINITY;
  #requests = 0;
  #count = 0;
  #closed = false;

  constructor(options: ReadsOptions) {
    this.#options = options;
  }

  get #hasLeader(): boolean {
    return (this.#options.replica()?.leader ?? NONE) !== NONE;
  }

  /** Barriers without an answer. */
  get waiting(): number {
    return this.#count;
  }

  barrier(patienceMs: number = limits.operationMs): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    return this.#wait(nowMs + limits.operationMs, nowMs + patienceMs, null);
  }

  /** Reports the cluster's commit index as soon as there is a leader. */
  learnCommitIndex(onIndex: (index: number) => void): void {
    // Rejects only when the engine stops.
    this.#wait(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, onIndex).catch(() => undefined);
  }

  #wait(deadlineMs: number, patientUntilMs: number, onIndex: Waiter['onIndex']): Promise<void> {
    if (this.#closed) return Promise.reject(unavailable());
    if (this.#count >= MAX_WAITING) return Promise.reject(new CodedError('BUSY'));
    return new Promise((resolve, reject) => {
      this.#waiting.push({ deadlineMs, patientUntilMs, resolve, reject, onIndex });
      this.#count++;
      this.#options.wake();
    });
  }

  /** Lets the next slice pass. Sends a request if barriers wait and no request is pending. */
  flush(): void {
    this.applied();
    if (this.#request !== null || this.#waiting.length === 0 || !this.#hasLeader) return;
    this.#request = { context: this.#nextContext(), waiters: this.#waiting, sentMs: 0 };
    this.#waiting = [];
    this.#send();
  }

  /** The core requires contexts that are unique in the cluster, also across restarts. */
  #nextContext(): Buffer {
    const writer = new ByteWriter(20);
    writer.u64(this.#options.member);
    writer.u32(this.#options.bootId);
    writer.u64(++this.#requests);
    return Buffer.from(writer.finish());
  }

  #send(): void {
    if (this.#request === null || !this.#hasLeader) return;
    this.#request.sentMs = this.#options.clock.monotonicMs();
    this.#options.replica()?.readIndex(this.#request.context);
  }

  /** The previous leader may never answer. */
  leaderChanged(): void {
    this.#send();
  }

  answered(states: readonly ReadState[]): void {
    for (const { index, context } of states) {
      const request = this.#request;
      if (request === null || !request.context.equals(context)) continue;
      this.#request = null;
      for (const waiter of request.waiters) waiter.onIndex?.(index);
      this.#confirmed.push({ index, waiters: request.waiters });
    }
    this.applied();
    if (this.#waiting.length > 0) this.#options.wake();
  }

  /** The applied index advanced. */
  applied(): void {
    let budget = SLICE_BARRIERS;
    for (let head = this.#confirmed[0]; head !== undefined && budget > 0; head = this.#confirmed[0]) {
      if (!this.#isApplied(head.index)) return;
      const passed = head.waiters.splice(0, budget);
      if (head.waiters.length === 0) this.#confirmed.shift();
      budget -= passed.length;
      this.#count -= passed.length;
      for (const waiter of passed) waiter.resolve();
    }
    if (budget === 0) this.#options.wake();
  }

  #isApplied(index: number): boolean {
    return index <= (this.#options.replica()?.appliedIndex ?? 0);
  }

  /** `isHopeless`: every barrier with a deadline fails now. */
  tick(nowMs: number, isHopeless = false): void {
    const dueMs = isHopeless ? Number.MAX_VALUE : nowMs;
    if (this.#hasLeader) this.#leaderSeenMs = nowMs;
    const request = this.#request;
    if (request !== null && nowMs - request.sentMs >= RETRY_MS) this.#send();
    this.#waiting = this.#expire(this.#waiting, dueMs);
    if (request !== null) this.#request = { ...request, waiters: this.#expire(request.waiters, dueMs) };
    if (this.#request?.waiters.length === 0) this.#request = null;
    this.#confirmed = this.#confirmed
      .map(({ index, waiters }) => ({
        index,
        waiters: this.#isApplied(index) ? waiters : this.#expire(waiters, dueMs),
      }))
      .filter(({ waiters }) => waiters.length > 0);
  }

  #expire(waiters: Waiter[], nowMs: number): Waiter[] {
    const isLed = nowMs - this.#leaderSeenMs < limits.operationMs;
    const mayWait = (waiter: Waiter): boolean => (isLed ? waiter.patientUntilMs : waiter.deadlineMs) > nowMs;
    if (waiters.every(mayWait)) return waiters;
    const left: Waiter[] = [];
    for (const waiter of waiters) {
      if (mayWait(waiter)) left.push(waiter);
      else waiter.reject(unavailable());
    }
    this.#count -= waiters.length - left.length;
    return left;
  }

  /** Rejects all barriers, now and from now on. */
  close(): void {
    this.#closed = true;
    const all = [...this.#waiting, ...(this.#request?.waiters ?? [])];
    for (const { waiters } of this.#confirmed) all.push(...waiters);
    this.#waiting = [];
    this.#request = null;
    this.#confirmed = [];
    this.#count = 0;
    for (const waiter of all) waiter.reject(unavailable());
  }
}

function unavailable(): CodedError {
  return new CodedError('UNAVAILABLE');
}
