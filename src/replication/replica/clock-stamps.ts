import type { Clock } from '../../base/clock.ts';
import type { BasicStatus, Entry } from '../../raft/index.ts';
import { decodeTime } from '../formats/envelope.ts';
import type { EntryTime } from '../ports/state-machine.ts';

/** Position of the last entry in this node's log. */
type LogEnd = Pick<BasicStatus, 'lastIndex' | 'lastTerm'>;

/** If the wall clock is further behind the last entry, a clock was wrong: entries follow the wall clock back. */
export const maxClockLagMs = 10_000;

/**
 * Timestamps for the entries that a leader appends. Wall time follows the leader's clock, except for small steps back. Cluster time is the
 * last one seen plus the time on this node's monotonic clock, so jumps of a wall clock expire nothing.
 *
 * Invariant: `stamp` returns a cluster time that is not lower than any in the log.
 */
export class ClockStamps {
  readonly #clock: Clock;
  #wallMs = 0;
  #clusterMs = 0;
  #sinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  get clusterMs(): number {
    return this.#clusterMs + this.#elapsedMs;
  }

  get #elapsedMs(): number {
    return Math.max(0, Math.floor(this.#clock.monotonicMs() - this.#sinceMs));
  }

  /** Takes over the time of the newest entry. */
  observe({ wallMs, clusterMs }: EntryTime): void {
    this.#wallMs = wallMs;
    this.#advance(clusterMs);
  }

  /**
   * Takes over the time of received entries. If the log ends with them (`end`), also an earlier time counts: the later one was of a leader
   * whose entries were overwritten, and would expire sessions too early.
   */
  observeEntries(entries: readonly Entry[], end: LogEnd): void {
    const timed = entries.findLast(({ type, data }) => type === 'normal' && data.length > 0);
    const last = entries.at(-1);
    if (timed === undefined || last === undefined) return;
    const time = decodeTime(timed.data);
    // Entries at equal positions are equal (log matching).
    const isEnd = last.index === end.lastIndex && last.term === end.lastTerm;
    if (isEnd) {
      this.#clusterMs = Math.min(this.#clusterMs, time.clusterMs);
      this.observe(time);
    } else {
      this.#advance(time.clusterMs);
    }
  }

  stamp(): EntryTime {
    const elapsedMs = this.#elapsedMs;
    this.#clusterMs += elapsedMs;
    // Add whole milliseconds only, to keep the fraction for the next stamp.
    this.#sinceMs += elapsedMs;
    const wallMs = Math.floor(this.#clock.wallMs());
    if (wallMs > this.#wallMs || wallMs < this.#wallMs - maxClockLagMs) this.#wallMs = wallMs;
    return { wallMs: this.#wallMs, clusterMs: this.#clusterMs };
  }

  #advance(clusterMs: number): void {
    if (clusterMs < this.#clusterMs) return;
    this.#clusterMs = clusterMs;
    this.#sinceMs = this.#clock.monotonicMs();
  }
}
