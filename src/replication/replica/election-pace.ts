import { type Message, NONE } from '../../raft/index.ts';
import type { Driver, EngineTimings } from './driver.ts';

/** A write that has seen two ticks has taken at least one. */
const SLOW_TICKS = 2;
/** In election timeouts. */
const MAX_PATIENCE = 32;

/**
 * Slows elections down to the speed of the disks. A vote is sent when it is durable. If that takes longer than the election timeout, each new
 * term would discard the votes of the one before, and add a write.
 */
export class ElectionPace {
  readonly #driver: Pick<Driver, 'status' | 'writes'>;
  readonly #timings: EngineTimings;
  /** The last term in which this node was a candidate, and the ticks since that began. */
  #candidacy: { readonly term: number; ticks: number } | null = null;
  /** Extends the timeout of the next candidacy. */
  #patienceTicks = 0;

  constructor(driver: Pick<Driver, 'status' | 'writes'>, timings: EngineTimings) {
    this.#driver = driver;
    this.#timings = timings;
  }

  /** This node must not campaign: it could collect votes long before it has written its own. */
  get waitsForDisk(): boolean {
    return this.#isWritingVote || this.#driver.writes.waitedTicks >= SLOW_TICKS;
  }

  get #isWritingVote(): boolean {
    return this.#driver.writes.voteTicks >= SLOW_TICKS;
  }

  /** Returns whether the tick counts towards the timeouts of the core. */
  tick(): boolean {
    const { role, term, leader } = this.#driver.status();
    if (leader !== NONE) {
      this.#candidacy = null;
      this.#patienceTicks = 0;
    }
    if (role === 'candidate' && this.#candidacy?.term !== term) this.#candidacy = { term, ticks: 0 };
    const ticks = this.#candidacy === null ? 0 : ++this.#candidacy.ticks;
    if (role === 'candidate' && ticks <= this.#patienceTicks) return false;
    return role === 'leader' || !this.waitsForDisk;
  }

  /** Whether the message is to be treated as lost: a voter supports no new election while its vote for the current one is on its way. */
  withholds({ type }: Message): boolean {
    return type === 'MsgPreVote' && this.#isWritingVote;
  }

  /** To be called for each message that the core has taken. A vote that comes after the timeout shows how long the next one may take. */
  observe({ type, term, reject }: Message): void {
    if (type !== 'MsgVoteResp' || reject || term !== this.#candidacy?.term) return;
    if (this.#driver.status().role === 'candidate') return;
    this.#patienceTicks = Math.min(2 * this.#candidacy.ticks, MAX_PATIENCE * this.#timings.electionTicks);
  }
}
