/**
 * Collects facts of many connections and proposes them in batches. Joins facts with the same key. Repeats what could not be proposed, so
 * facts must be idempotent.
 */

import { atMost, type Clock, type Timer } from '../base/clock.ts';

export interface CoalescerOptions<Fact> {
  readonly clock: Clock;
  /** Proposes a batch. Resolves true once it is applied, false if it was rejected or its outcome is unknown. Never rejects. */
  readonly propose: (batch: readonly Fact[]) => Promise<boolean>;
  readonly keyOf: (fact: Fact) => string;
  /** Joins two facts with the same key. Null when the second adds nothing. */
  readonly join: (known: Fact, fact: Fact) => Fact | null;
  readonly flushMs: number;
  readonly batchFacts: number;
  /** Maximum number of waiting facts. Beyond it the oldest is dropped. */
  readonly waitingFacts: number;
}

export class Coalescer<Fact> {
  readonly #options: CoalescerOptions<Fact>;
  /** Not yet proposed, in order of arrival. */
  #waiting = new Map<string, Fact>();
  /** Facts of the running round, except refused ones. A new map for each round keeps its tables out of V8's old generation. */
  #proposed = new Map<string, Fact>();
  #timer: Timer | null = null;
  #round: Promise<void> | null = null;

  constructor(options: CoalescerOptions<Fact>) {
    this.#options = options;
  }

  /** No effect if a waiting or proposed fact already covers it. */
  add(fact: Fact): void {
    if (this.#keep(fact)) this.#schedule();
  }

  /** The waiting and the proposed fact with that key. */
  known(key: string): readonly Fact[] {
    const [waiting, proposed] = [this.#waiting.get(key), this.#proposed.get(key)];
    return [waiting, proposed].filter((fact) => fact !== undefined);
  }

  /** Proposes everything that waits. Resolves when every batch was answered; refused facts wait for the next call. */
  async flush(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#round !== null) await this.#round;
    if (this.#waiting.size === 0) return;
    this.#round ??= this.#proposeAll().finally(() => {
      this.#round = null;
    });
    await this.#round;
    if (this.#waiting.size > 0) this.#schedule();
  }

  /** The same with a time limit: without a quorum the answer takes long. */
  flushWithin(ms: number): Promise<void> {
    return atMost(this.#options.clock, ms, this.flush());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#waiting.clear();
  }

  #schedule(): void {
    if (this.#round !== null) return;
    this.#timer ??= this.#options.clock.after(this.#options.flushMs, () => {
      this.#timer = null;
      void this.flush();
    });
  }

  async #proposeAll(): Promise<void> {
    const { keyOf, propose, batchFacts } = this.#options;
    const all = [...this.#waiting.values()];
    this.#proposed = this.#waiting;
    this.#waiting = new Map();
    for (let from = 0; from < all.length; from += batchFacts) {
      const batch = all.slice(from, from + batchFacts);
      if (await propose(batch)) continue;
      for (const fact of batch) {
        this.#proposed.delete(keyOf(fact));
        this.#keep(fact);
      }
    }
    this.#proposed = new Map();
  }

  #keep(fact: Fact): boolean {
    const { keyOf, join } = this.#options;
    const key = keyOf(fact);
    const proposed = this.#proposed.get(key);
    if (proposed !== undefined && join(proposed, fact) === null) return false;
    const waiting = this.#waiting.get(key);
    const joined = waiting === undefined ? fact : join(waiting, fact);
    if (joined === null) return false;
    this.#waiting.set(key, joined);
    this.#forgetOldest();
    return true;
  }

  #forgetOldest(): void {
    if (this.#waiting.size <= this.#options.waitingFacts) return;
    const oldest = this.#waiting.keys().next();
    if (!oldest.done) this.#waiting.delete(oldest.value);
  }
}
