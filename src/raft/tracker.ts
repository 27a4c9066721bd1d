import { type ConfigurationPlan, isVoter, membersOf } from './configuration.ts';
import { Inflights } from './inflights.ts';
import { Progress } from './progress.ts';
import { jointCommitted, jointVote, type VoteResult } from './quorum.ts';
import type { ConfState, MemberId } from './types.ts';

export interface VoteTally {
  readonly granted: number;
  readonly rejected: number;
  readonly result: VoteResult;
}

/**
 * The current configuration, the progress of its members and the votes of the current election.
 *
 * Observers are not members: they have a progress, but never count toward a quorum.
 *
 * Invariant: `#progress` has an entry for each member and observer; a node never observes itself.
 */
export class Tracker {
  readonly #self: MemberId;
  readonly #inflightMessages: number;
  readonly #inflightBytes: number;
  #confState: ConfState;
  #observers: ReadonlySet<MemberId> = new Set();
  #progress = new Map<MemberId, Progress>();
  /** Keys of `#progress`, ascending; messages are sent in this order. */
  #ids: readonly MemberId[] = [];
  #votes = new Map<MemberId, boolean>();
  readonly #matchOf = (id: MemberId): number | undefined => this.#progress.get(id)?.match;
  readonly #activeOf = (id: MemberId): boolean => this.#progress.get(id)?.recentActive ?? false;
  readonly #voteOf = (id: MemberId): boolean | undefined => this.#votes.get(id);

  constructor(self: MemberId, inflightMessages: number, inflightBytes: number, empty: ConfState) {
    this.#self = self;
    this.#inflightMessages = inflightMessages;
    this.#inflightBytes = inflightBytes;
    this.#confState = empty;
  }

  get confState(): ConfState {
    return this.#confState;
  }

  /** Members and observers, ascending. */
  get ids(): readonly MemberId[] {
    return this.#ids;
  }

  progress(id: MemberId): Progress | undefined {
    return this.#progress.get(id);
  }

  isVoter(id: MemberId): boolean {
    return isVoter(this.#confState, id);
  }

  /** Whether this member is the only voter. */
  isSoleVoter(id: MemberId): boolean {
    const { voters, votersOutgoing } = this.#confState;
    return voters.length === 1 && voters[0] === id && votersOutgoing.length === 0;
  }

  /** Installs a planned configuration. Remaining members and admitted observers keep their progress. */
  install(plan: ConfigurationPlan, lastIndex: number): void {
    this.#confState = plan.confState;
    const next = new Map<MemberId, Progress>();
    for (const id of membersOf(plan.confState)) {
      const known = this.#progress.get(id);
      const isKept = known !== undefined && (known.isObserver || !plan.added.has(id));
      const progress = isKept ? known : this.#progressOfNewMember(lastIndex);
      // Count a new member as active, so that it does not fail the next quorum check.
      if (plan.added.has(id)) progress.recentActive = true;
      progress.isObserver = false;
      progress.isLearner = plan.confState.learners.includes(id);
      next.set(id, progress);
    }
    this.#replace(next, lastIndex);
  }

  /** Resets all progress and votes, then installs the configuration. */
  reinstall(confState: ConfState, lastIndex: number): void {
    this.#progress.clear();
    this.#votes.clear();
    this.install({ confState, added: new Set(membersOf(confState)) }, lastIndex);
  }

  /** Replaces the observers and returns the new ones. */
  setObservers(ids: ReadonlySet<MemberId>, lastIndex: number): readonly MemberId[] {
    const before = this.#progress;
    this.#observers = new Set(ids);
    const members = new Set(membersOf(this.#confState));
    this.#replace(new Map([...before].filter(([id]) => members.has(id))), lastIndex);
    return this.#ids.filter((id) => !before.has(id));
  }

  /** Installs the progress of members and adds that of the observers. */
  #replace(next: Map<MemberId, Progress>, lastIndex: number): void {
    for (const id of this.#observers) {
      if (next.has(id) || id === this.#self) continue;
      const progress = this.#progress.get(id) ?? this.#progressOfNewMember(lastIndex);
      progress.isObserver = true;
      progress.isLearner = false;
      next.set(id, progress);
    }
    this.#progress = next;
    this.#ids = [...next.keys()].sort((a, b) => a - b);
  }

  /** Starts at the last entry; if the peer rejects it, probing finds the right index. */
  #progressOfNewMember(lastIndex: number): Progress {
    const progress = this.#newProgress(Math.max(lastIndex, 1));
    progress.recentActive = true;
    return progress;
  }

  #newProgress(next: number): Progress {
    return new Progress(next, new Inflights(this.#inflightMessages, this.#inflightBytes));
  }

  /** Resets the progress of all peers at the start of a term. */
  resetProgress(lastIndex: number): void {
    for (const [id, old] of this.#progress) {
      const progress = this.#newProgress(lastIndex + 1);
      progress.isLearner = old.isLearner;
      progress.isObserver = old.isObserver;
      if (id === this.#self) progress.match = lastIndex;
      this.#progress.set(id, progress);
    }
  }

  committed(): number {
    return jointCommitted(this.#confState.voters, this.#confState.votersOutgoing, this.#matchOf);
  }

  /** Whether a quorum sent messages since the last check. */
  isQuorumActive(): boolean {
    return this.voteResult(this.#activeOf) === 'won';
  }

  voteResult(votes: (id: MemberId) => boolean | undefined): VoteResult {
    return jointVote(this.#confState.voters, this.#confState.votersOutgoing, votes);
  }

  resetVotes(): void {
    this.#votes.clear();
  }

  /** Only the first vote of a member counts. */
  recordVote(id: MemberId, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted);
  }

  hasVoted(id: MemberId): boolean {
    return this.#votes.has(id);
  }

  tally(): VoteTally {
    let granted = 0;
    let rejected = 0;
    for (const [id, vote] of this.#votes) {
      if (!this.isVoter(id)) continue;
      if (vote) granted++;
      else rejected++;
    }
    return { granted, rejected, result: this.voteResult(this.#voteOf) };
  }
}
