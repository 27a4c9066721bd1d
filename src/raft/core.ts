import { assert } from '../base/assert.ts';
import { emptyConfState } from './memory-log.ts';
import { type MessageFields, makeMessage } from './messages.ts';
import { RaftLog } from './raft-log.ts';
import { ReadQueue } from './read-queue.ts';
import { Tracker } from './tracker.ts';
import {
  type HardState,
  type MemberId,
  type Message,
  type MessageType,
  NONE,
  type RaftConfig,
  type RaftLogger,
  type ReadState,
  type Role,
  type SoftState,
} from './types.ts';

/**
 * State of one Raft member and its role transitions. `step.ts` applies the term rules; `follower.ts` and `leader.ts`
 * handle messages by role. Only this folder uses it: drivers use `RawNode`.
 *
 * Invariants: `term` never decreases; within a term, `vote` changes only from NONE.
 */
export class Core {
  readonly id: MemberId;
  readonly config: RaftConfig;
  readonly logger: RaftLogger;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  readonly reads = new ReadQueue();

  term = 0;
  vote: MemberId = NONE;
  leader: MemberId = NONE;
  role: Role = 'follower';

  /** Can be sent before pending writes are durable. */
  messages: Message[] = [];
  /** Votes, append acknowledgements and some vote requests: sent only after all earlier writes are durable. */
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];

  /** Ticks since the last message from the leader; on a leader, since the last quorum check. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** Random for each term and role change, so that candidates rarely time out together (thesis §3.4). */
  randomizedElectionTicks = 0;

  /** Leader: target of a leadership transfer. Proposals are dropped until it ends (thesis §3.10). */
  leadTransferee: MemberId = NONE;
  /**
   * Leader: no configuration change is proposed until this index is applied, so the log has at most one unapplied
   * change.
   */
  pendingConfIndex = 0;
  /** Leader: payload bytes appended and not yet applied. Reset for each term, so this may be an underestimate. */
  uncommittedBytes = 0;
  /** Leader: reads received before an entry of its term was committed. */
  deferredReads: Message[] = [];

  constructor(config: RaftConfig) {
    this.id = config.id;
    this.config = config;
    this.logger = config.logger;
    this.log = new RaftLog(config.storage, config.logger, config.maxCommittedSizePerReady);
    this.tracker = new Tracker(
      config.id,
      config.maxInflightMessages,
      config.maxInflightBytes,
      emptyConfState,
    );
  }

  softState(): SoftState {
    return { leader: this.leader, role: this.role };
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** Only a voter without a pending snapshot can campaign: the snapshot may change the configuration. */
  isPromotable(): boolean {
    return this.tracker.isVoter(this.id) && this.log.unstable.snapshot === null;
  }

  committedInOwnTerm(): boolean {
    return this.log.matches(this.log.committed, this.term);
  }

  /** Sends a message with the current term. */
  send(type: MessageType, to: MemberId, fields?: MessageFields): void {
    this.#enqueue(makeMessage(type, to, this.id, this.term, fields));
  }

  /** Sends a vote message with an explicit term: a pre-vote names the next term without entering it. */
  sendInTerm(type: MessageType, to: MemberId, term: number, fields?: MessageFields): void {
    this.#enqueue(makeMessage(type, to, this.id, term, fields));
  }

  /** Forwards a request to the leader and keeps its original sender. */
  forward(message: Message, to: MemberId): void {
    const from = message.from === NONE ? this.id : message.from;
    const term = message.type === 'MsgProp' || message.type === 'MsgReadIndex' ? 0 : this.term;
    this.#enqueue(makeMessage(message.type, to, from, term, message));
  }

  #enqueue(message: Message): void {
    switch (message.type) {
      case 'MsgAppResp':
      case 'MsgVoteResp':
      case 'MsgPreVoteResp':
        this.messagesAfterAppend.push(message);
        return;
      case 'MsgVote':
        // A vote can arrive after a crash, and must not rest on entries that the crash has lost.
        (this.log.unstable.length > 0 ? this.messagesAfterAppend : this.messages).push(message);
        return;
      default:
        assert(message.to !== this.id, 'only acknowledgements are sent to oneself');
        this.messages.push(message);
    }
  }

  reset(term: number): void {
    if (this.term !== term) {
      assert(term > this.term, 'the term never decreases');
      this.term = term;
      this.vote = NONE;
    }
    this.leader = NONE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.randomizedElectionTicks =
      this.config.electionTicks + this.config.randomBelow(this.config.electionTicks);
    this.abortTransfer();
    this.tracker.resetVotes();
    this.tracker.resetProgress(this.log.lastIndex());
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads.clear();
    this.deferredReads = [];
  }

  abortTransfer(): void {
    this.leadTransferee = NONE;
  }

  becomeFollower(term: number, leader: MemberId): void {
    this.reset(term);
    this.leader = leader;
    this.role = 'follower';
    this.logger.info(`${this.id} became follower at term ${this.term}`);
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader does not campaign');
    this.reset(this.term + 1);
    this.vote = this.id;
    this.role = 'candidate';
    this.logger.info(`${this.id} became candidate at term ${this.term}`);
  }

  /** Changes neither term nor vote (thesis §9.6). */
  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader does not campaign');
    this.tracker.resetVotes();
    this.leader = NONE;
    this.role = 'pre-candidate';
    this.logger.info(`${this.id} became pre-candidate at term ${this.term}`);
  }

  /** Changes only the role; `openTerm` appends the first entry of the term. */
  becomeLeader(): void {
    assert(this.role !== 'follower', 'only a candidate becomes leader');
    this.reset(this.term);
    this.leader = this.id;
    this.role = 'leader';
    const ownProgress = this.tracker.progress(this.id);
    assert(ownProgress !== undefined, 'a leader is a member of its configuration');
    ownProgress.becomeReplicate();
    ownProgress.recentActive = true;
    // The log may contain an unapplied configuration change; wait until all entries are applied (thesis §4.1).
    this.pendingConfIndex = this.log.lastIndex();
  }
}
