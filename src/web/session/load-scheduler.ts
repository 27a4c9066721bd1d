/** Decides when the page loads its lists (conversations, groups, threads, people): on every connection, and when they may be out of date. */

import type { Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { maxPostponements, timings } from '../../client/timings.ts';
import type { SessionPorts } from './ports.ts';

/** After a failed read, and after missed events. */
const retryMs = 10_000;
/** A node that knows no leader for this long may be cut off. If it then catches up by a snapshot, it skips events. */
const cutOffMs = 2_000;
/**
 * For each connection of a crowded node, the first attempt comes after `pause`, within `spread`. The pause is about as long as a gradual
 * stop of that node, whose congestion a ping to the page's new node does not show.
 */
const firstPerConnectionMs = { pause: 4, spread: 20 };

export interface LoadSchedulerOptions extends Pick<SessionPorts, 'clock' | 'random'> {
  readonly client: Pick<Client, 'crowd' | 'isCongested'>;
  /** Whether the page is usable without the load. */
  readonly mayWait: () => boolean;
  readonly load: () => Promise<void>;
}

export class LoadScheduler {
  readonly #options: LoadSchedulerOptions;
  #timer: Timer | null = null;
  /** The planned load is delayed for a crowd. */
  #isSpread = false;
  /** A read has failed since the latest load began. */
  #hasFailures = false;
  #leaderLostMs: number | null = null;
  #isStopped = false;

  constructor(options: LoadSchedulerOptions) {
    this.#options = options;
  }

  connected(): void {
    this.#leaderLostMs = null;
    // Keeps a planned delay even if the new node is not crowded: the other pages are still reconnecting too.
    if (this.#crowd === 0 && !this.#isSpread) void this.#load();
    else this.#plan(0);
  }

  /** Takes the leader that the page's node knows. An ordinary election loses neither events nor reads. */
  setLeader(leader: number | null): void {
    const nowMs = this.#options.clock.monotonicMs();
    const lostMs = this.#leaderLostMs ?? nowMs;
    this.#leaderLostMs = leader === null ? lostMs : null;
    if (leader !== null && (this.#hasFailures || nowMs - lostMs >= cutOffMs)) this.connected();
  }

  /** Reloads after a delay: the node skipped the events because it or the connection was behind. */
  missedEvents(): void {
    this.#plan(retryMs);
  }

  readFailed(): void {
    this.#hasFailures = true;
    if (!this.#isStopped) this.#plan(retryMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #crowd(): number {
    return this.#options.mayWait() ? this.#options.client.crowd : 0;
  }

  #plan(leastMs: number, crowd = this.#crowd, postponements = 0): void {
    if (this.#timer !== null) return;
    const { clock, random } = this.#options;
    const { pause, spread } = postponements === 0 ? firstPerConnectionMs : timings.perConnectionMs;
    const delayMs = crowd * (pause + spread * random.fraction());
    this.#isSpread = delayMs > 0;
    this.#timer = clock.after(leastMs + delayMs, () => {
      if (this.#isSpread && postponements < maxPostponements) void this.#pace(crowd, postponements);
      else void this.#load();
    });
  }

  /** A load takes the node several milliseconds, and the messages of a crowd must not wait for that. */
  async #pace(crowd: number, postponements: number): Promise<void> {
    const isCongested = await this.#options.client.isCongested();
    if (this.#isStopped) return;
    this.#timer = null;
    if (isCongested) this.#plan(0, crowd, postponements + 1);
    else await this.#load();
  }

  async #load(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isSpread = false;
    this.#hasFailures = false;
    await this.#options.load();
  }
}
