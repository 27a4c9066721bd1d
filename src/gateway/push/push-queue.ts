import { isGroupAddress } from '../../base/addresses.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { Notification } from './audience.ts';
import type { PushOutcome } from './push-sender.ts';

interface Pending {
  readonly notification: Notification;
  failures: number;
  /** Monotonic time of the next attempt; infinite during one. */
  dueMs: number;
}

export const concurrency = 16;
const maxPending = 100_000;
/** Short in sum, since a pending notification holds back the cursor, and the next leader repeats what is above it. */
const retriesMs = [2_000, 8_000, 30_000, 120_000];
const maxRetryMs = 300_000;

/** Notifications that wait to be sent: the newest one for each subscription and conversation. */
export class PushQueue {
  readonly #send: (notification: Notification) => Promise<PushOutcome>;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #pending = new Map<string, Pending>();
  /** Keys by account. Accounts take turns; a flush puts the oldest direct message of each first, since an `@all` takes long. */
  #due = new Map<AccountId, string[]>();
  /** One request for each account, so that nobody's slow endpoints delay the others. */
  readonly #busy = new Set<AccountId>();
  #dropped = 0;
  #fault = '';

  constructor(send: (notification: Notification) => Promise<PushOutcome>, clock: Clock, logger: Logger) {
    this.#send = send;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Log index of the oldest pending message; infinite without one. */
  oldestIndex(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const { notification } of this.#pending.values())
      oldest = Math.min(oldest, notification.message.index);
    return oldest;
  }

  add(notification: Notification): void {
    const key = `${notification.subscription.index} ${notification.message.conversation}`;
    const known = this.#pending.get(key);
    const backoff = known !== undefined && Number.isFinite(known.dueMs) ? known : { failures: 0, dueMs: 0 };
    if (known === undefined && this.#pending.size >= maxPending) this.#drop('too many are waiting');
    else this.#pending.set(key, { ...backoff, notification });
  }

  /** Starts to send what is due. */
  flush(): void {
    if (this.#dropped > 0)
      this.#logger.warn({ count: this.#dropped, fault: this.#fault }, 'push notifications were given up');
    this.#dropped = 0;
    const nowMs = this.#clock.monotonicMs();
    for (const keys of this.#due.values()) keys.length = 0;
    const first = new Map<AccountId, string[]>();
    for (const [key, { dueMs, notification }] of this.#pending) {
      if (dueMs > nowMs) continue;
      const { account } = notification.subscription;
      const keys = this.#due.get(account) ?? [];
      this.#due.set(account, keys);
      if (isGroupAddress(notification.message.to) || first.has(account)) keys.push(key);
      else {
        keys.unshift(key);
        first.set(account, keys);
      }
    }
    if (first.size > 0) this.#due = new Map([...first, ...this.#due]);
    this.#work();
  }

  clear(): void {
    this.#pending.clear();
    this.#due.clear();
  }

  #work(): void {
    for (const [account, keys] of this.#due) {
      if (this.#busy.size >= concurrency) return;
      if (this.#busy.has(account)) continue;
      const key = keys.shift() ?? '';
      this.#due.delete(account);
      if (keys.length > 0) this.#due.set(account, keys);
      const pending = this.#pending.get(key);
      if (pending !== undefined) void this.#attempt(key, pending);
    }
  }

  async #attempt(key: string, pending: Pending): Promise<void> {
    const { account } = pending.notification.subscription;
    this.#busy.add(account);
    pending.dueMs = Number.POSITIVE_INFINITY;
    const outcome = await this.#send(pending.notification).catch(
      (error: unknown): PushOutcome => ({ kind: 'failed', fault: String(error), retryMs: null }),
    );
    this.#busy.delete(account);
    // A newer notification may have replaced it.
    if (this.#pending.get(key) === pending) this.#settle(key, pending, outcome);
    this.#work();
  }

  #settle(key: string, pending: Pending, outcome: PushOutcome): void {
    if (outcome.kind === 'failed') {
      const delayMs = retriesMs[pending.failures];
      if (delayMs !== undefined && outcome.retryMs !== null && outcome.retryMs <= maxRetryMs) {
        pending.failures += 1;
        pending.dueMs = this.#clock.monotonicMs() + Math.max(delayMs, outcome.retryMs);
        return;
      }
      this.#drop(outcome.fault);
    }
    this.#pending.delete(key);
  }

  #drop(fault: string): void {
    this.#dropped += 1;
    this.#fault = fault;
  }
}
