import type { Clock, Timer } from '../../base/clock.ts';
import type { Random } from '../../base/prng.ts';
import { type MemberId, type Message, NONE } from '../../raft/index.ts';
import type { Driver, EngineTimings } from './driver.ts';

const FIRST_DELAY_MS = 15;
/** After the loss of a leader, each voter waits this long for the one before it. */
const RANK_MS = 15;
const STEP_MIN_MS = 20;
const STEP_SPREAD_MS = 40;
/** How long to wait for another candidate: two at once would split the votes. */
const YIELD_TO_MS = { MsgPreVote: 20, MsgVote: 60 } as const;
const SPLIT_MIN_MS = 5;
const SPLIT_SPREAD_MS = 20;
/** Election timeouts after which a silent leader counts as lost. The core waits for between one and two. */
const SILENT_TIMEOUTS = 1.5;

export interface ElectionHintsOptions {
  readonly self: MemberId;
  readonly clock: Clock;
  readonly random: Random;
  readonly timings: EngineTimings;
  readonly driver: Pick<Driver, 'status' | 'forgetLeader'>;
  readonly voters: () => readonly MemberId[];
  /** Starts a pre-vote: voters that still hear a leader refuse. */
  readonly campaign: () => void;
}

/**
 * Starts elections before the core's timeout: after the connection to the leader closed, as happens at once when its process is killed,
 * after a long silence, or when a majority is connected again. Delays keep candidates from splitting the votes. Campaigns repeat until there
 * is a leader, for at most two election timeouts.
 */
export class ElectionHints {
  readonly #options: ElectionHintsOptions;
  #timer: Timer | null = null;
  #endMs = 0;
  #isVoteSplit = false;
  /** The last known leader, and the ticks since it was heard. */
  #leader: MemberId = NONE;
  #silentTicks = 0;
  /** Another voter missed the leader before this one did, so the core has ignored its pre-vote. */
  #wasAskedFirst = false;
  #stopped = false;

  constructor(options: ElectionHintsOptions) {
    this.#options = options;
  }

  /** There may be a majority now. */
  linkUp(): void {
    if (this.#options.driver.status().leader === NONE)
      this.#begin(1 + this.#options.random.below(FIRST_DELAY_MS));
  }

  linkDown(member: MemberId): void {
    if (this.#options.driver.status().leader === member) this.#replace(member);
  }

  tick(): void {
    const { self, timings, driver } = this.#options;
    if (this.#leader === NONE || this.#leader === self) return;
    const isOverdue = ++this.#silentTicks === Math.ceil(SILENT_TIMEOUTS * timings.electionTicks);
    if (isOverdue && [NONE, this.#leader].includes(driver.status().leader)) this.#replace(this.#leader);
  }

  /** To be called for each message of a peer. */
  heard(member: MemberId): void {
    if (member !== this.#leader) return;
    this.#silentTicks = 0;
    this.#wasAskedFirst = false;
  }

  /** To be called for each message that the core has taken. */
  observe({ type, reject, index, logTerm }: Message): void {
    const { driver, random } = this.#options;
    if (type === 'MsgVoteResp' && reject && driver.status().leader === NONE) {
      // The votes may be split, so campaign again soon instead of after the timeout.
      this.#isVoteSplit = true;
      this.#after(SPLIT_MIN_MS + random.below(SPLIT_SPREAD_MS + 1));
    }
    if (type === 'MsgPreVote') this.#wasAskedFirst = true;
    if ((type !== 'MsgVote' && type !== 'MsgPreVote') || this.#timer === null) return;
    const { role, lastIndex, lastTerm } = driver.status();
    if (role === 'candidate') return;
    const isBehind = logTerm === lastTerm ? index < lastIndex : logTerm < lastTerm;
    // A candidate with an older log will not get this node's vote, so there is no reason to wait for it.
    this.#after(isBehind ? 0 : YIELD_TO_MS[type] + random.below(STEP_SPREAD_MS + 1));
  }

  leaderElected(leader: MemberId): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isVoteSplit = false;
    this.#leader = leader;
    this.#silentTicks = 0;
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** All voters notice the loss at about the same time, and campaign in the order of their ids. */
  #replace(leader: MemberId): void {
    const { self, driver, voters } = this.#options;
    driver.forgetLeader();
    const rank = voters().filter((id) => id < self && id !== leader).length;
    this.#begin(this.#wasAskedFirst ? 0 : rank * RANK_MS);
  }

  #begin(delayMs: number): void {
    const { self, clock, timings, voters } = this.#options;
    if (!voters().includes(self)) return;
    this.#endMs = clock.monotonicMs() + 2 * timings.tickMs * timings.electionTicks;
    if (this.#timer === null) this.#after(delayMs);
  }

  #after(delayMs: number): void {
    if (this.#stopped) return;
    this.#timer?.cancel();
    // Even a timer of 0 ms would wait behind all clients that arrive from the lost leader.
    if (delayMs === 0) this.#campaign();
    else this.#timer = this.#options.clock.after(delayMs, () => this.#campaign());
  }

  #campaign(): void {
    const { clock, random, driver, campaign } = this.#options;
    this.#timer = null;
    const { role, leader } = driver.status();
    if (clock.monotonicMs() >= this.#endMs || leader !== NONE) return;
    // Campaigning again would discard the votes of a candidate.
    if (this.#isVoteSplit || role !== 'candidate') campaign();
    this.#isVoteSplit = false;
    this.#after(STEP_MIN_MS + random.below(STEP_SPREAD_MS + 1));
  }
}
