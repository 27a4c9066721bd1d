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
const YIELD_TO_PRE_VOTE_MS = 20;
const YIELD_TO_VOTE_MS = 60;
const SPLIT_MIN_MS = 5;
const SPLIT_SPREAD_MS = 20;
/** Another candidate is first heard half a round trip into an election, and needs a whole one for its next step. */
const YIELD_FACTOR = 3;
/** Election timeouts after which a silent leader counts as lost. The core waits for between one and two. */
const SILENT_TIMEOUTS = 1.5;

export interface ElectionHintsOptions {
  readonly self: MemberId;
  readonly clock: Clock;
  readonly random: Random;
  readonly timings: EngineTimings;
  readonly driver: Pick<Driver, 'status' | 'forgetLeader'>;
  readonly pace: { readonly waitsForDisk: boolean };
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
  /** When the election began; null while there is a leader. */
  #startMs: number | null = null;
  #isVoteSplit = false;
  /** The last known leader, and the ticks since it was heard. */
  #leader: MemberId = NONE;
  #silentTicks = 0;
  /** Another voter missed the leader before this one did, so the core has ignored its pre-vote. */
  #wasAskedFirst = false;
  /** Pre-votes have crossed, and this voter lets the other one go first. Once a term: the other one may be unable to win. */
  #isGivingWay = false;
  #gaveWayInTerm = -1;
  #stopped = false;

  constructor(options: ElectionHintsOptions) {
    this.#options = options;
  }

  /** There may be a majority now. */
  linkUp(): void {
    this.#startMs = null;
    if (this.#options.driver.status().leader === NONE)
      this.#begin(1 + this.#options.random.below(FIRST_DELAY_MS));
  }

  linkDown(member: MemberId): void {
    if (this.#options.driver.status().leader === member) this.#replace(member);
  }

  tick(): void {
    const { self, clock, timings, driver } = this.#options;
    // The core's timeout begins elections too.
    if (driver.status().leader === NONE) this.#startMs ??= clock.monotonicMs();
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

  /** Whether the message is to be treated as lost. */
  withholds({ type, reject }: Message): boolean {
    return this.#isGivingWay && type === 'MsgPreVoteResp' && !reject;
  }

  /**
   * To be called before the core gets a message. A member that returns with the term of a failed candidacy deposes the leader, and nobody
   * has won that term. So the leader campaigns again, and neither it nor its followers wait for their timeouts.
   */
  checkDeposed({ type, from, term }: Message): void {
    if (type !== 'MsgAppResp' && type !== 'MsgPreVote') return;
    const { self, driver } = this.#options;
    if (this.#leader !== (type === 'MsgPreVote' ? from : self)) return;
    const status = driver.status();
    if (term <= status.term || status.leader !== this.#leader) return;
    if (type === 'MsgPreVote') driver.forgetLeader();
    else this.#begin(FIRST_DELAY_MS);
  }

  /** To be called for each message that the core has taken. */
  observe(message: Message): void {
    const { driver, random } = this.#options;
    const { type, reject } = message;
    if (type === 'MsgVote' || type === 'MsgPreVote') this.#asked(message);
    if (type === 'MsgVoteResp' && reject && driver.status().leader === NONE) {
      // The votes may be split, so campaign again soon instead of after the timeout.
      this.#isVoteSplit = true;
      this.#prolong();
      this.#after(SPLIT_MIN_MS + random.below(this.#stretch(SPLIT_SPREAD_MS) + 1));
    }
  }

  leaderElected(leader: MemberId): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isVoteSplit = false;
    this.#isGivingWay = false;
    this.#startMs = null;
    this.#leader = leader;
    this.#silentTicks = 0;
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** Another voter campaigns. */
  #asked({ type, from, index, logTerm }: Message): void {
    const { self, driver, random } = this.#options;
    const { role, term, lastIndex, lastTerm } = driver.status();
    const isBehind = logTerm === lastTerm ? index < lastIndex : logTerm < lastTerm;
    const isPreVote = type === 'MsgPreVote';
    if (isPreVote) this.#wasAskedFirst = true;
    // Each would grant the other's pre-vote, and then vote for itself.
    const hasCrossed = isPreVote && role === 'pre-candidate' && !isBehind;
    if (hasCrossed && from < self && term !== this.#gaveWayInTerm) {
      this.#isGivingWay = true;
      this.#gaveWayInTerm = term;
      this.#prolong();
    } else if (this.#timer === null || role === 'candidate') return;
    const yieldMs = isPreVote ? YIELD_TO_PRE_VOTE_MS : YIELD_TO_VOTE_MS;
    // A candidate with an older log will not get this node's vote, so there is no reason to wait for it.
    this.#after(isBehind ? 0 : this.#stretch(yieldMs, YIELD_FACTOR) + random.below(STEP_SPREAD_MS + 1));
  }

  /** Distant voters need longer delays: at least `factor` times the duration of the election so far, up to the election timeout. */
  #stretch(delayMs: number, factor = 1): number {
    const { clock, timings } = this.#options;
    const elapsedMs = this.#startMs === null ? 0 : Math.ceil(clock.monotonicMs() - this.#startMs);
    return Math.max(delayMs, Math.min(factor * elapsedMs, timings.tickMs * timings.electionTicks));
  }

  /** All voters notice the loss at about the same time, and campaign in the order of their ids. */
  #replace(leader: MemberId): void {
    const { self, driver, voters } = this.#options;
    driver.forgetLeader();
    const rank = voters().filter((id) => id < self && id !== leader).length;
    this.#begin(this.#wasAskedFirst ? 0 : rank * RANK_MS);
  }

  #begin(delayMs: number): void {
    const { self, clock, voters } = this.#options;
    if (!voters().includes(self)) return;
    this.#startMs ??= clock.monotonicMs();
    this.#prolong();
    if (this.#timer === null) this.#after(delayMs);
  }

  #prolong(): void {
    const { clock, timings } = this.#options;
    this.#endMs = clock.monotonicMs() + 2 * timings.tickMs * timings.electionTicks;
  }

  #after(delayMs: number): void {
    if (this.#stopped) return;
    this.#timer?.cancel();
    // Even a timer of 0 ms would wait behind all clients that arrive from the lost leader.
    if (delayMs === 0) this.#campaign();
    else this.#timer = this.#options.clock.after(delayMs, () => this.#campaign());
  }

  #campaign(): void {
    const { clock, random, driver, pace, campaign } = this.#options;
    this.#timer = null;
    this.#isGivingWay &&= pace.waitsForDisk;
    const { role, leader } = driver.status();
    if (pace.waitsForDisk) this.#prolong();
    if (clock.monotonicMs() >= this.#endMs || leader !== NONE) return;
    if (!pace.waitsForDisk) {
      // Campaigning again would discard the votes of a candidate.
      if (this.#isVoteSplit || role !== 'candidate') campaign();
      this.#isVoteSplit = false;
    }
    this.#after(STEP_MIN_MS + random.below(STEP_SPREAD_MS + 1));
  }
}
