import type { Core } from './core.ts';
import { MAX_PENDING_READS } from './read-queue.ts';
import { broadcastHeartbeat } from './replication.ts';
import { type MemberId, type Message, NONE } from './types.ts';

/**
 * Serves a linearizable read without a log entry (thesis §6.4). The answer is the commit index when the read arrived.
 * It is sent after a quorum confirmed this leader, and after an entry of the leader's own term was committed. A sole voter
 * waits for that entry too: a crash may have lost its commit index.
 */
export function handleRead(core: Core, request: Message): void {
  if (request.context === null) return;
  if (core.committedInOwnTerm()) {
    startRead(core, request);
    return;
  }
  if (core.deferredReads.length < MAX_PENDING_READS) core.deferredReads.push(request);
  else core.logger.debug(`${core.id} dropping a read: too many are waiting`);
}

/** Starts the reads that waited for the first commit of this term. */
export function startDeferredReads(core: Core): void {
  if (core.deferredReads.length === 0 || !core.committedInOwnTerm()) return;
  const deferred = core.deferredReads;
  core.deferredReads = [];
  for (const request of deferred) startRead(core, request);
}

function startRead(core: Core, request: Message): void {
  const { context } = request;
  if (context === null) return;
  if (core.config.readOnly === 'lease-based' || core.tracker.isSoleVoter(core.id)) {
    answerRead(core, request, core.log.committed);
    return;
  }
  const ticket = core.reads.add(context, core.log.committed, request);
  if (ticket === null) {
    core.logger.debug(`${core.id} dropping a read: too many are waiting`);
    return;
  }
  core.reads.acknowledge(core.id, ticket);
  broadcastHeartbeat(core, ticket);
}

/** A heartbeat response confirms the read with its ticket and all older ones. */
export function confirmReads(core: Core, from: MemberId, ticket: Uint8Array): void {
  if (core.config.readOnly !== 'safe') return;
  const acks = core.reads.acknowledge(from, ticket);
  if (acks === null) return;
  if (core.tracker.voteResult((id) => (acks.has(id) ? true : undefined)) !== 'won') return;
  for (const { request, index } of core.reads.release(ticket)) answerRead(core, request, index);
}

function answerRead(core: Core, request: Message, index: number): void {
  const { context, from } = request;
  if (context === null) return;
  if (from === NONE || from === core.id) core.readStates.push({ index, context });
  else core.send('MsgReadIndexResp', from, { index, context });
}
