/**
 * Holds a client's requests until they are answered. Pure: the caller passes the time.
 *
 * A change gets its number when it is first sent and keeps it when it is repeated, so that the cluster recognizes it (exactly-once sessions,
 * Raft thesis 6.3). `UNAVAILABLE`, `BUSY`, `TOO_MANY_IN_FLIGHT` and `unknown` are not final: the request is sent again after a back-off.
 */

import { assert } from '../base/assert.ts';
import { type ErrorCode, errorTable } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import type { Random } from '../base/prng.ts';
import { SequenceMap } from '../base/sequence-map.ts';
import type { Part } from '../protocol/compact-frames.ts';
import type { NativeReply } from '../protocol/native.ts';
import type { ChangeRequest, ClientRequest } from '../protocol/operations.ts';
import { isRead } from '../protocol/request-kinds.ts';
import { joinLists, type Reply } from '../protocol/requests.ts';
import { callSafely } from './listeners.ts';
import type { NetworkDelay } from './network-delay.ts';
import {
  fitsFrame,
  isCertainlyUndone,
  isPlainSend,
  outcomeWhenGivenUp,
  outcomeWithoutSession,
  type Pending,
  partOf,
  pendingOf,
} from './pending.ts';
import { backOffMs } from './server-pool.ts';
import type { RequestTrace } from './types.ts';

/** Limit of unsent requests; more are rejected as `BUSY`. */
export const maxUnsentRequests = 16_384;
/** A node answers within `limits.operationMs`, if only to refuse. After this time without an answer, the request is sent again. */
const resendAfterMs = limits.operationMs + 2_000;
/** Messages that are repeated right behind a hello. */
const maxInterrupted = 64;
/** More requests than a program makes in a millisecond. */
const numbersPerMs = 2 ** 11;
/** More requests than one process can have in flight. */
const numbersPerProcess = 2 ** 20;
/** Number of random starting points, for when the clock cannot tell processes apart. */
const randomStarts = 2 ** 10;
/** In the year 2109; keeps request numbers below 2^53. */
const maxWallMs = 2 ** 42;

export interface QueueOptions {
  readonly random: Random;
  readonly delay?: NetworkDelay;
  /** A change without an answer is given up after this time; may be infinite. */
  readonly giveUpMs: number;
  readonly readGiveUpMs: number;
  /** A read is not given up while its answer may be on its way. */
  readonly extendsReads?: boolean;
  readonly keepsOrder?: boolean;
}

/** `unserved`: another node may answer. `busy`: will be repeated on this node. `expired`: the caller must call `loseSession`. */
export type ReplyEffect = 'settled' | 'partial' | 'unserved' | 'busy' | 'expired' | 'ignored';

const retriedCodes: ReadonlySet<ErrorCode> = new Set(['UNAVAILABLE', 'BUSY', 'TOO_MANY_IN_FLIGHT']);
/** These say that this attempt had no effect, but nothing about earlier attempts. */
const attemptOnlyCodes: ReadonlySet<ErrorCode> = new Set(['LOW_SPACE', 'RATE_LIMITED']);

export class RequestQueue {
  readonly #options: QueueOptions;
  /** Not yet sent in this session, in order. */
  #unsentRequests: Pending[] = [];
  #unsentHead = 0;
  /** Changes sent at least once, by number, ascending. */
  readonly #changes = new SequenceMap<Pending>();
  readonly #reads = new Map<number, Pending>();
  /** Members of `#changes` and `#reads` that must be sent again. Usually empty. */
  readonly #retries = new Set<Pending>();
  #nextNumber = 1;
  #nextRead = 1;
  /** The last successful answer, and when its request was sent. Later requests may have waited behind it. */
  readonly #progress = { atMs: Number.NEGATIVE_INFINITY, sentMs: 0 };

  constructor(options: QueueOptions) {
    this.#options = options;
  }

  /**
   * Calls `settle` exactly once. A `number` marks a change of an earlier process that may have been executed; such changes are added first, in
   * the order of their numbers.
   */
  add(
    request: ClientRequest,
    nowMs: number,
    settle: (reply: Reply) => void,
    { number, numbered: onNumber }: RequestTrace = {},
  ): void {
    const numbered = !isRead(request);
    const refusal = this.#refusalOf(request);
    if (refusal !== null) {
      settle({ kind: 'rejection', code: refusal, text: errorTable[refusal].text });
      return;
    }
    const responseTimeoutMs = numbered ? this.#options.giveUpMs : this.#options.readGiveUpMs;
    const pending = pendingOf(request, nowMs, nowMs + responseTimeoutMs, settle, onNumber);
    if (number === undefined) this.#unsentRequests.push(pending);
    else this.#restore(pending, number, nowMs);
  }

  #restore(pending: Pending, number: number, nowMs: number): void {
    assert(pending.numbered && number >= this.#nextNumber, 'what is repeated was numbered before all else');
    Object.assign(pending, { number, state: 'waiting', atMs: nowMs, uncertain: true });
    this.#changes.set(number, pending);
    this.#retries.add(pending);
    this.#nextNumber = number + 1;
  }

  /** Puts a request before all unsent ones, to log in before they are sent. It is never given up. */
  addFirst(request: ChangeRequest, nowMs: number, settle: (reply: Reply) => void): void {
    const first = pendingOf(request, nowMs, Number.POSITIVE_INFINITY, settle);
    this.#unsentRequests = [first, ...this.#unsentRequests.slice(this.#unsentHead)];
    this.#unsentHead = 0;
  }

  /** Number of unanswered requests. */
  get size(): number {
    return this.#unsentCount + this.#changes.size + this.#reads.size;
  }

  get hasUnsentMessage(): boolean {
    return this.#unsentRequests.some(({ request }, at) => at >= this.#unsentHead && request.op === 'send');
  }

  /** Whether any change has a number. Before anything is sent, that is one of an earlier process. */
  get hasNumbered(): boolean {
    return this.#changes.size > 0;
  }

  /** Whether an unanswered request ends the session; its answer remains available after that. */
  get isEnding(): boolean {
    const op = this.#firstChange()?.request.op;
    return op === 'logout' || op === 'delete';
  }

  /** When the oldest unanswered request was sent; null when there is none. */
  oldestSentMs(): number | null {
    let oldest: number | null = null;
    for (const pending of this.#inFlight()) {
      if (pending.state === 'sent' && (oldest === null || pending.atMs < oldest)) oldest = pending.atMs;
    }
    return oldest;
  }

  /** Encoded requests to send now: first those to repeat, then new ones as far as the window allows. */
  take(nowMs: number): Part[] {
    const parts: Part[] = [];
    if (this.#retries.size > 0) this.#takeRetries(nowMs, parts);
    while (this.#unsentCount > 0) {
      const pending = this.#unsentRequests[this.#unsentHead];
      if (pending === undefined || !this.#mayLeave(pending)) break;
      this.#removeFirst();
      if (pending.numbered) {
        pending.number = this.#nextNumber++;
        this.#changes.set(pending.number, pending);
        callSafely(() => pending.onNumber(pending.number));
      } else {
        pending.number = this.#nextRead++;
        this.#reads.set(pending.number, pending);
      }
      parts.push(this.#encode(pending, nowMs));
    }
    return parts;
  }

  /** Copies of the oldest messages of unknown outcome. They stay due, so nothing depends on what becomes of the copies. */
  interrupted(): readonly Part[] {
    const parts: Part[] = [];
    for (const pending of this.#changes.values().slice(0, maxInterrupted)) {
      if (!pending.uncertain || !isPlainSend(pending.request)) break;
      parts.push(partOf(pending, this.#low()));
    }
    return parts;
  }

  reply(reply: NativeReply, nowMs: number): ReplyEffect {
    const pending = 'n' in reply ? this.#changes.get(reply.n) : this.#reads.get(reply.q);
    if (pending === undefined) return 'ignored';
    if ('unknown' in reply) {
      if (pending.numbered) pending.uncertain = true;
      this.#retryLater(pending, nowMs);
      return 'unserved';
    }
    if (reply.ok) {
      this.#recordProgress(pending, nowMs);
      if (reply.more === true) {
        pending.parts ??= [];
        pending.parts.push(reply.value);
        // The parts of a repetition would mix with those that are still to come.
        pending.atMs = nowMs;
        return 'partial';
      }
      const value = pending.parts === null ? reply.value : joinLists(pending.parts, reply.value);
      this.#settle(
        pending,
        reply.stale === true ? { kind: 'receipt', value, stale: true } : { kind: 'receipt', value },
      );
      return 'settled';
    }
    const isPassing = pending.insists || pending.uncertain;
    if (retriedCodes.has(reply.code) || (isPassing && attemptOnlyCodes.has(reply.code))) {
      pending.refusal = { code: reply.code, text: reply.text };
      this.#retryLater(pending, nowMs, reply.retryAfterMs);
      return reply.code === 'UNAVAILABLE' ? 'unserved' : 'busy';
    }
    if (reply.code === 'SESSION_EXPIRED') {
      // This attempt had no effect. The caller ends the session by `loseSession`.
      pending.state = 'waiting';
      return 'expired';
    }
    const { code, text, retryAfterMs } = reply;
    const when = retryAfterMs === undefined ? {} : { retryAfterMs };
    this.#settle(pending, { kind: 'rejection', code, text, ...when });
    return 'settled';
  }

  #recordProgress({ parts, attempts, atMs, uncertain }: Pending, nowMs: number): void {
    this.#progress.atMs = nowMs;
    if (parts !== null) return;
    this.#progress.sentMs = atMs;
    // The answer to a repeated request may belong to an earlier attempt.
    if (attempts === 1 && !uncertain) this.#options.delay?.answered(nowMs - atMs);
  }

  /** Marks everything that was sent on the lost connection to be sent again at once. */
  disconnected(nowMs: number): void {
    for (const pending of this.#inFlight()) {
      if (pending.state === 'sent') {
        if (pending.numbered) pending.uncertain = true;
        pending.state = 'waiting';
        pending.atMs = nowMs;
      }
      this.#retries.add(pending);
    }
  }

  /**
   * Continues the numbering of an earlier process, whose numbers up to `highest` are used and whose later ones may still be in flight. Starts
   * at a number derived from the date, so that two processes never share numbers, or at a random distance above `highest` if the clock was
   * set back. The `low` of the first request then excludes whatever arrives late.
   */
  skipNumbers(highest: number, wallMs: number): void {
    const byDate = Math.floor(wallMs < maxWallMs ? wallMs : 0) * numbersPerMs;
    const byChance = highest + numbersPerProcess * (1 + this.#options.random.below(randomStarts));
    this.#nextNumber = Math.max(this.#nextNumber, byDate > highest ? byDate : byChance);
  }

  /**
   * The session is gone; numbering restarts at 1. A logout succeeds. A login, and a registration that certainly had no effect, is repeated
   * once in the next session. Other changes end as unknown, unless they only lacked a login. Reads are repeated.
   */
  loseSession(wasLoggedIn: boolean): void {
    const requeued: Pending[] = [];
    for (const pending of this.#changes.values()) {
      const { op } = pending.request;
      if (op === 'logout') pending.settle({ kind: 'receipt', value: { op } });
      else if (!pending.restarted && (op === 'login' || (op === 'register' && isCertainlyUndone(pending)))) {
        pending.restarted = true;
        requeued.push(pending);
      } else pending.settle(outcomeWithoutSession(pending, wasLoggedIn));
    }
    requeued.push(...this.#reads.values());
    for (const pending of requeued) Object.assign(pending, { number: 0, state: 'queued', attempts: 0 });
    this.#unsentRequests = [...requeued, ...this.#unsentRequests.slice(this.#unsentHead)];
    this.#unsentHead = 0;
    this.#forgetSent();
    this.#nextNumber = 1;
  }

  /**
   * Gives up requests after their deadline, and repeats those that the node left unanswered for too long. `isDelayed`: answers may be held
   * up in the network, where repetitions would lengthen the queue.
   */
  expire(nowMs: number, isDelayed = false): void {
    const { extendsReads = false } = this.#options;
    for (const pending of [...this.#inFlight()]) {
      const isSent = pending.state === 'sent';
      const isBehind =
        this.#progress.sentMs <= pending.atMs && nowMs - this.#progress.atMs < limits.operationMs;
      const mayArrive = isSent && (isDelayed || isBehind);
      const isExtended = mayArrive && extendsReads && !pending.numbered;
      if (pending.giveUpAtMs <= nowMs && !isExtended) this.#settle(pending, outcomeWhenGivenUp(pending));
      else if (isSent && !mayArrive && pending.atMs + resendAfterMs <= nowMs) {
        if (pending.numbered) pending.uncertain = true;
        pending.state = 'waiting';
        pending.atMs = nowMs;
        this.#retries.add(pending);
      }
    }
    const late = this.#unsentRequests
      .slice(this.#unsentHead)
      .filter((pending) => pending.giveUpAtMs <= nowMs);
    if (late.length === 0) return;
    this.#unsentRequests = this.#unsentRequests
      .slice(this.#unsentHead)
      .filter((pending) => pending.giveUpAtMs > nowMs);
    this.#unsentHead = 0;
    for (const pending of late) pending.settle(outcomeWhenGivenUp(pending));
  }

  /** When to send a request again; null when there is none. */
  nextRetryMs(): number | null {
    let next: number | null = null;
    for (const pending of this.#retries) if (next === null || pending.atMs < next) next = pending.atMs;
    return next;
  }

  /** Ends all requests. */
  closeAll(): void {
    const all = [...this.#inFlight(), ...this.#unsentRequests.slice(this.#unsentHead)];
    this.#forgetSent();
    this.#unsentRequests = [];
    this.#unsentHead = 0;
    for (const pending of all) pending.settle(outcomeWhenGivenUp(pending));
  }

  get #unsentCount(): number {
    return this.#unsentRequests.length - this.#unsentHead;
  }

  *#inFlight(): Generator<Pending> {
    yield* this.#changes.values();
    yield* this.#reads.values();
  }

  #refusalOf(request: ClientRequest): ErrorCode | null {
    if (this.#unsentCount >= maxUnsentRequests) return 'BUSY';
    return fitsFrame(request) ? null : 'TOO_LONG';
  }

  /**
   * Requests that change the logged-in user are sent alone, because a node attributes requests by connection and may reorder them. The window
   * counts numbers from the lowest unanswered one, as the cluster does.
   */
  #mayLeave(pending: Pending): boolean {
    const sent = this.#changes.size + this.#reads.size;
    if (sent >= limits.inFlightPerSession) return false;
    if (pending.alone) return sent === 0;
    if (sent === 1 && this.#firstChange()?.alone === true) return false;
    const window = this.#options.keepsOrder === true ? 1 : limits.inFlightPerSession;
    return !pending.numbered || this.#nextNumber - this.#low() < window;
  }

  #firstChange(): Pending | undefined {
    return this.#changes.first;
  }

  #low(): number {
    return this.#firstChange()?.number ?? this.#nextNumber;
  }

  #takeRetries(nowMs: number, parts: Part[]): void {
    const due = [...this.#retries].filter((pending) => pending.atMs <= nowMs);
    due.sort((a, b) => Number(b.numbered) - Number(a.numbered) || a.number - b.number);
    for (const pending of due) parts.push(this.#encode(pending, nowMs));
  }

  #encode(pending: Pending, nowMs: number): Part {
    if (this.#retries.size > 0) this.#retries.delete(pending);
    pending.state = 'sent';
    pending.atMs = nowMs;
    pending.attempts += 1;
    pending.parts = null;
    return partOf(pending, this.#low());
  }

  #retryLater(pending: Pending, nowMs: number, leastMs = 0): void {
    pending.state = 'waiting';
    pending.atMs = nowMs + Math.max(leastMs, backOffMs(pending.attempts, this.#options.random));
    this.#retries.add(pending);
  }

  #settle(pending: Pending, reply: Reply): void {
    (pending.numbered ? this.#changes : this.#reads).delete(pending.number);
    if (this.#retries.size > 0) this.#retries.delete(pending);
    pending.settle(reply);
  }

  #forgetSent(): void {
    this.#changes.clear();
    this.#reads.clear();
    this.#retries.clear();
  }

  /** Removes the first unsent request. Copies the array only now and then. */
  #removeFirst(): void {
    this.#unsentHead += 1;
    if (this.#unsentHead < 1_024 && this.#unsentHead < this.#unsentRequests.length) return;
    this.#unsentRequests = this.#unsentRequests.slice(this.#unsentHead);
    this.#unsentHead = 0;
  }
}
