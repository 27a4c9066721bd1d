import { confChangeOf } from './conf-change.ts';
import { describeConfiguration, isJoint } from './configuration.ts';
import type { Core } from './core.ts';
import { NO_BYTES } from './entries.ts';
import { handleAppendResponse } from './leader-append.ts';
import { planConfChange } from './membership.ts';
import { describePeer, type Progress } from './progress.ts';
import { confirmReads, handleRead } from './reads.ts';
import { appendEntries, broadcastAppend, broadcastHeartbeat, sendAppend } from './replication.ts';
import { transferLeadership } from './transfer.ts';
import { type ConfChange, type Entry, type Message, NONE, type ProposalRefusal, RaftError } from './types.ts';

/** Handles a message of the current term, or without a term, on a leader. */
export function stepLeader(core: Core, message: Message): ProposalRefusal | null {
  switch (message.type) {
    case 'MsgBeat':
      broadcastHeartbeat(core, core.reads.newestTicket());
      return null;
    case 'MsgCheckQuorum':
      checkQuorum(core);
      return null;
    case 'MsgProp':
      return handleProposal(core, message.entries);
    case 'MsgReadIndex':
      handleRead(core, message);
      return null;
    case 'MsgForgetLeader':
      return null;
    default:
  }
  const progress = core.tracker.progress(message.from);
  if (progress === undefined) {
    core.logger.debug(`${core.id} no progress available for ${message.from}`);
    return null;
  }
  stepPeer(core, message, progress);
  return null;
}

/** Handles messages that concern one peer. */
function stepPeer(core: Core, message: Message, progress: Progress): void {
  switch (message.type) {
    case 'MsgAppResp':
      handleAppendResponse(core, message, progress);
      return;
    case 'MsgHeartbeatResp':
      handleHeartbeatResponse(core, message, progress);
      return;
    case 'MsgSnapStatus':
      handleSnapshotStatus(core, message, progress);
      return;
    case 'MsgUnreachable':
      // Appends in flight are probably lost.
      if (progress.state === 'replicate') progress.becomeProbe();
      core.logger.debug(
        `${core.id} failed to send message to ${message.from} because it is unreachable ` +
          `[${describePeer(progress.status(message.from))}]`,
      );
      return;
    case 'MsgTransferLeader':
      transferLeadership(core, message.from, progress);
      return;
    default:
  }
}

/** Steps down if no quorum was active during an election timeout: another leader may exist (thesis §6.2). */
function checkQuorum(core: Core): void {
  if (!core.tracker.isQuorumActive()) {
    core.logger.warn(`${core.id} stepped down to follower since quorum is not active`);
    core.becomeFollower(core.term, NONE);
  }
  for (const id of core.tracker.ids) {
    const progress = core.tracker.progress(id);
    if (id !== core.id && progress !== undefined) progress.recentActive = false;
  }
}

function handleProposal(core: Core, entries: readonly Entry[]): ProposalRefusal | null {
  if (entries.length === 0) return 'proposal-dropped';
  // A removed leader must not append entries.
  if (core.tracker.progress(core.id) === undefined) return 'proposal-dropped';
  if (core.leadTransferee !== NONE) {
    core.logger.debug(
      `${core.id} [term ${core.term}] transfer leadership to ${core.leadTransferee} is in progress; dropping proposal`,
    );
    return 'proposal-dropped';
  }
  const pendingBefore = core.pendingConfIndex;
  const checked = checkConfChanges(core, entries);
  if (checked === null) return 'invalid-conf-change';
  if (!appendEntries(core, checked)) {
    core.pendingConfIndex = pendingBefore;
    return 'proposal-dropped';
  }
  broadcastAppend(core);
  return null;
}

/**
 * Replaces configuration changes that conflict with the current configuration or an unapplied change by empty entries.
 * Returns null, without side effects, if a change is malformed or can never be applied.
 */
function checkConfChanges(core: Core, entries: readonly Entry[]): readonly Entry[] | null {
  if (entries.every((entry) => entry.type === 'normal')) return entries;
  const checked: Entry[] = [];
  let pending = core.pendingConfIndex;
  for (const entry of entries) {
    const change = decodeOrNull(entry);
    if (change === null) {
      if (entry.type !== 'normal') return null;
      checked.push(entry);
      continue;
    }
    const failed = core.config.disableConfChangeValidation ? null : findConflict(core, change, pending);
    if (failed !== null) {
      core.logger.info(
        `${core.id} ignoring conf change ${JSON.stringify(change.changes)} at config ` +
          `${describeConfiguration(core.tracker.confState)}: ${failed}`,
      );
      checked.push({ term: 0, index: 0, type: 'normal', data: NO_BYTES });
      continue;
    }
    if (!core.config.disableConfChangeValidation && !isApplicable(core, change)) return null;
    pending = core.log.lastIndex() + checked.length + 1;
    checked.push(entry);
  }
  core.pendingConfIndex = pending;
  return checked;
}

function findConflict(core: Core, change: ConfChange, pending: number): string | null {
  const joint = isJoint(core.tracker.confState);
  const leaving = change.changes.length === 0;
  if (pending > core.log.applied) {
    return `possible unapplied conf change at index ${pending} (applied to ${core.log.applied})`;
  }
  if (joint && !leaving) return 'must transition out of joint config first';
  if (!joint && leaving) return 'not in joint state; refusing empty conf change';
  return null;
}

function decodeOrNull(entry: Entry): ConfChange | null {
  try {
    return confChangeOf(entry);
  } catch (error) {
    if (error instanceof RaftError) return null;
    throw error;
  }
}

/** A change that cannot be applied (for example, one that removes all voters) would stop every node. */
function isApplicable(core: Core, change: ConfChange): boolean {
  try {
    planConfChange(core.tracker.confState, change);
    return true;
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
    core.logger.info(`${core.id} refusing conf change: ${error.message}`);
    return false;
  }
}

function handleHeartbeatResponse(core: Core, message: Message, progress: Progress): void {
  progress.recentActive = true;
  progress.flowPaused = false;
  // A peer that lags or is probed needs an append, even an empty one, to make progress.
  if (progress.match < core.log.lastIndex() || progress.state === 'probe') sendAppend(core, message.from);
  if (message.context !== null) confirmReads(core, message.from, message.context);
}

function handleSnapshotStatus(core: Core, message: Message, progress: Progress): void {
  if (progress.state !== 'snapshot') return;
  if (message.reject) progress.pendingSnapshot = 0;
  progress.becomeProbe();
  core.logger.debug(
    `${core.id} snapshot ${message.reject ? 'failed' : 'succeeded'}, resumed sending replication messages to ` +
      `${message.from} [${describePeer(progress.status(message.from))}]`,
  );
  // Resume when the peer acknowledges the snapshot or, after a failure, answers a heartbeat.
  progress.flowPaused = true;
}
