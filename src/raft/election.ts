import type { Core } from './core.ts';
import { broadcastAppend, openTerm } from './replication.ts';
import { type MemberId, type Message, type MessageType, NONE } from './types.ts';

/** A `transfer` election is requested by the leader: it skips the pre-vote, and voters ignore their leader lease. */
export type CampaignKind = 'pre-election' | 'election' | 'transfer';

/** Marks vote requests of a leadership transfer (thesis §3.10). */
const transferContext: Uint8Array = Uint8Array.from([0x74]);

export function isTransferVote(message: Message): boolean {
  return (
    message.context !== null && message.context.length === 1 && message.context[0] === transferContext[0]
  );
}

/** Starts an election if this node can campaign. */
export function hup(core: Core, kind: CampaignKind): void {
  if (core.role === 'leader') {
    core.logger.debug(`${core.id} ignoring MsgHup because already leader`);
    return;
  }
  if (!core.isPromotable()) {
    core.logger.warn(`${core.id} is unpromotable and can not campaign`);
    return;
  }
  if (core.log.hasUnappliedConfChange()) {
    core.logger.warn(
      `${core.id} cannot campaign at term ${core.term} since there are still pending configuration changes to apply`,
    );
    return;
  }
  core.logger.info(`${core.id} is starting a new election at term ${core.term}`);
  campaign(core, kind);
}

function campaign(core: Core, kind: CampaignKind): void {
  if (kind === 'pre-election') core.becomePreCandidate();
  else core.becomeCandidate();
  const requestType: MessageType = kind === 'pre-election' ? 'MsgPreVote' : 'MsgVote';
  const responseType = responseTypeOf(requestType);
  // A pre-vote names the next term without entering it.
  const term = kind === 'pre-election' ? core.term + 1 : core.term;
  const index = core.log.lastIndex();
  const logTerm = core.log.lastTerm();
  for (const id of core.tracker.ids) {
    if (!core.tracker.isVoter(id)) continue;
    if (id === core.id) {
      // This node's own vote also counts only when it is durable.
      core.sendInTerm(responseType, id, term);
      continue;
    }
    core.logger.info(
      `${core.id} [logterm: ${logTerm}, index: ${index}] sent ${requestType} request to ${id} at term ${core.term}`,
    );
    const context = kind === 'transfer' ? transferContext : null;
    core.sendInTerm(requestType, id, term, { index, logTerm, context });
  }
}

/** Counts a vote for the current election. */
export function countVote(core: Core, from: MemberId, type: MessageType, granted: boolean): void {
  core.logger.info(
    `${core.id} received ${type}${granted ? '' : ' rejection'} from ${from} at term ${core.term}`,
  );
  core.tracker.recordVote(from, granted);
  const tally = core.tracker.tally();
  core.logger.info(
    `${core.id} has received ${tally.granted} ${type} votes and ${tally.rejected} vote rejections`,
  );
  switch (tally.result) {
    case 'won':
      if (core.role === 'pre-candidate') {
        campaign(core, 'election');
      } else if (core.tracker.hasVoted(core.id)) {
        // The term is durable now. A leader that lost it in a crash could lead it again, with other entries.
        core.becomeLeader();
        openTerm(core);
        broadcastAppend(core);
      }
      return;
    case 'lost':
      core.becomeFollower(core.term, NONE);
      return;
    case 'pending':
      return;
    default:
      tally.result satisfies never;
  }
}

/**
 * Answers MsgVote and MsgPreVote (thesis §3.4, §3.6.1, §9.6). Learners also vote: they may have become voters without
 * knowing it yet.
 */
export function answerVote(core: Core, message: Message): void {
  const { from, type } = message;
  const isRepeated = core.vote === from;
  const hasNotVoted = core.vote === NONE && core.leader === NONE;
  const isNewPreVote = type === 'MsgPreVote' && message.term > core.term;
  const granted =
    (isRepeated || hasNotVoted || isNewPreVote) && core.log.isUpToDate(message.index, message.logTerm);
  core.logger.info(
    `${core.id} [logterm: ${core.log.lastTerm()}, index: ${core.log.lastIndex()}, vote: ${core.vote}] ` +
      `${granted ? 'cast' : 'rejected'} ${type} ${granted ? 'for' : 'from'} ${from} ` +
      `[logterm: ${message.logTerm}, index: ${message.index}] at term ${core.term}`,
  );
  if (!granted) {
    core.sendInTerm(responseTypeOf(type), from, core.term, { reject: true });
    return;
  }
  // Use the term of the request: a pre-candidate ignores responses for other terms.
  core.sendInTerm(responseTypeOf(type), from, message.term);
  if (type === 'MsgVote') {
    core.electionElapsed = 0;
    core.vote = from;
  }
}

function responseTypeOf(requestType: MessageType): MessageType {
  return requestType === 'MsgPreVote' ? 'MsgPreVoteResp' : 'MsgVoteResp';
}
