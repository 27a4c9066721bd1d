/** Decides when the page loads what only transient events report: on every connection, and again after reads have failed. */

import type { Timer } from '../../base/clock.ts';
import type { PageClient } from './page-client.ts';
import type { SessionPorts } from './ports.ts';

/** After a load in which a read failed. */
const retryMs = 10_000;
/**
 * For each connection of a crowded node, a load comes after `pause`, within `spread`. One takes the node several milliseconds, and the
 * messages of a crowd that has just returned must not wait for that.
 */
const perConnectionMs = { pause: 4, spread: 20 };

export interface LoadSchedulerOptions extends Pick<SessionPorts, 'clock' | 'random'> {
  readonly client: Pick<PageClient, 'crowd' | 'failedReads'>;
  /** Whether the page is usable without the load. */
  readonly mayWait: () => boolean;
  readonly load: () => Promise<void>;
}

export class LoadScheduler {
  readonly #options: LoadSchedulerOptions;
  #timer: Timer | null = null;
  /** The planned load is delayed for a crowd. */
  #isSpread = false;
  /** `failedReads` at the beginning of the latest load. */
  #knownFailures = 0;
  #isStopped = false;

  constructor(options: LoadSchedulerOptions) {
    this.#options = options;
  }

  connected(): void {
    // A page that has left a crowded node may move on to the leader, and its whole crowd with it.
    if (this.#crowd === 0 && !this.#isSpread) void this.#load();
    else this.#plan(0);
  }

  /** An election loses no events, and most are so short that no read fails. */
  leaderElected(): void {
    if (this.#hasFailures) this.connected();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #crowd(): number {
    return this.#options.mayWait() ? this.#options.client.crowd : 0;
  }

  get #hasFailures(): boolean {
    return this.#options.client.failedReads > this.#knownFailures;
  }

  #plan(leastMs: number): void {
    if (this.#timer !== null) return;
    const { clock, random } = this.#options;
    const delayMs = this.#crowd * (perConnectionMs.pause + perConnectionMs.spread * random.fraction());
    this.#isSpread = delayMs > 0;
    this.#timer = clock.after(leastMs + delayMs, () => void this.#load());
  }

  async #load(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isSpread = false;
    this.#knownFailures = this.#options.client.failedReads;
    await this.#options.load();
    if (this.#hasFailures && !this.#isStopped) this.#plan(retryMs);
  }
}
