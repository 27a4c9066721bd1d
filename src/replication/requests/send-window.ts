import { KIB } from '../../base/limits.ts';
import type { EngineTimings } from '../replica/driver.ts';

const MIN_BYTES = 64 * KIB;
/** After a timeout, until a proposal is applied: the expired ones are still ahead in the log. */
const PROBE_BYTES = 4 * KIB;
/** A follower's proposal takes two round trips, and each is shorter than an election timeout. */
const TARGET_ELECTION_TIMEOUTS = 2;
const MAX_TARGET_MS = 1_000;
/** For each tick in which the window is not full: an old size says little about the network now. */
const DECAY = 0.99;

/**
 * How many bytes of a node's proposals may be on their way: about as many as the cluster applies in the target time. That time is counted in
 * ticks, which are longer on a busy node, since smaller batches would not make it faster.
 */
export class SendWindow {
  readonly #targetTicks: number;
  #bytes = MIN_BYTES;
  #ticks = 0;

  constructor({ tickMs, electionTicks }: EngineTimings) {
    this.#targetTicks = Math.min(TARGET_ELECTION_TIMEOUTS * electionTicks, MAX_TARGET_MS / tickMs);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get ticks(): number {
    return this.#ticks;
  }

  tick(isFull: boolean): void {
    this.#ticks++;
    if (!isFull && this.#bytes > MIN_BYTES) this.#bytes = Math.max(MIN_BYTES, this.#bytes * DECAY);
  }

  /** A full window doubles if its proposals take no time, and halves if they take twice the target. */
  applied(bytes: number, sentTick: number, isFull: boolean): void {
    const tookTicks = this.#ticks - sentTick;
    const change = (bytes * (this.#targetTicks - tookTicks)) / Math.max(this.#targetTicks, tookTicks);
    this.#bytes = Math.max(MIN_BYTES, this.#bytes + (isFull || change < 0 ? change : 0));
  }

  timedOut(): void {
    this.#bytes = PROBE_BYTES;
  }
}
