import type { Clock } from '../../base/clock.ts';
import type { BasicStatus, Entry } from '../../raft/index.ts';
import { decodeTime } from '../formats/envelope.ts';
import type { EntryTime } from '../ports/state-machine.ts';
import type { PackedLog } from './packed-log.ts';

/** Position of the last entry in this node's log. */
type LogEnd = Pick<BasicStatus, 'lastIndex' | 'lastTerm'>;

type DurableLog = Pick<PackedLog, 'entries' | 'lastIndex'>;

/** The last applied entry, and the wall time up to it. */
interface Applied {
  readonly index: number;
  readonly wallMs: number;
}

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
  /** The term in which the wall time was last read from the log. */
  #wallTimeTerm = 0;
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

  /** Takes over the cluster time of an entry, unless it is earlier. */
  observe(clusterMs: number): void {
    if (clusterMs < this.#clusterMs) return;
    this.#clusterMs = clusterMs;
    this.#sinceMs = this.#clock.monotonicMs();
  }

  /**
   * Takes over the cluster time of received entries. If the log ends with them (`end`), also an earlier time counts: the later one was of a
   * leader whose entries were overwritten, and would expire sessions too early.
   */
  observeEntries(entries: readonly Entry[], end: LogEnd): void {
    const timed = entries.findLast(hasTime);
    if (timed === undefined) return;
    const { clusterMs } = decodeTime(timed.data);
    if (isLogEnd(entries, end)) this.#clusterMs = Math.min(this.#clusterMs, clusterMs);
    this.observe(clusterMs);
  }

  /**
   * A leader calls this before `stamp`. Once in each term, it continues the wall time from the log. All entries of earlier terms are in the
   * durable log then, since a candidate leads only after its own vote is written.
   */
  continueWallTime(term: number, log: DurableLog, applied: Applied): void {
    if (term === this.#wallTimeTerm) return;
    this.#wallTimeTerm = term;
    this.#wallMs = newestWallMs(log, applied);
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
}

function hasTime({ type, data }: Entry): boolean {
  return type === 'normal' && data.length > 0;
}

/** Whether the log ends with these entries. Comparing index and term is enough (log matching). */
function isLogEnd(entries: readonly Entry[], { lastIndex, lastTerm }: LogEnd): boolean {
  const last = entries.at(-1);
  return last?.index === lastIndex && last.term === lastTerm;
}

function newestWallMs(log: DurableLog, applied: Applied): number {
  for (let at = log.lastIndex(); at > applied.index; at--) {
    const timed = log.entries(at, at + 1, Number.POSITIVE_INFINITY).find(hasTime);
    if (timed !== undefined) return decodeTime(timed.data).wallMs;
  }
  return applied.wallMs;
}
