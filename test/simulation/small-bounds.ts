/**
 * Queues, batches, pages and caches that a run is too small to fill. With `--small-bounds`, each seed shrinks some of them, so that the code
 * for an overflow meets the faults too. Only a bundle can do that: `scripts/support/simulate/bundle.ts` makes these constants variables.
 */
import { assert } from '../../src/base/assert.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { combineHashes, hashText } from './digest.ts';
import type { Plan } from './plan.ts';

/** The least and the largest value. */
type Range = readonly [number, number];

const few: Range = [1, 4];
const fewEntriesBytes: Range = [64, 1_024];

/** By file, then by constant or property of a constant. */
export const smallBounds: Readonly<Record<string, Readonly<Record<string, Range>>>> = {
  'src/base/digest-table.ts': { pageRows: [2, 5] },
  'src/base/limits.ts': {
    'limits.outboxBytes': fewEntriesBytes,
    'limits.frameBytes': [5_000, 6_000],
    'limits.largeCrowdConnections': few,
  },
  'src/base/packed-page.ts': { pageBytes: [64, 256] },
  'src/base/slices.ts': { sliceItems: few },
  'src/chat/accounts/accounts.ts': { decodedAccounts: few },
  'src/chat/codecs/bytes.ts': { slabBytes: fewEntriesBytes },
  'src/chat/commands/messages/retain.ts': { deletionsPerEntry: few },
  'src/chat/conversations/direct-conversations.ts': { 'defaultDirectBounds.openDirects': [1, 2] },
  'src/chat/conversations/files.ts': { keptAdditions: few },
  'src/chat/rows/answers-codec.ts': { pieceBytes: few },
  'src/chat/sessions/answer-packer.ts': { roundMs: [0, 200] },
  'src/chat/sessions/login-order.ts': { slack: few },
  'src/chat/sessions/sessions.ts': { expiriesPerEntry: [1, 1] },
  'src/client/inbox.ts': { maxQueuedEvents: few, maxKnownConversations: [1, 2] },
  'src/client/request-queue.ts': { maxInterrupted: few },
  'src/delivery/catch-up.ts': { heldRecords: few, pageRecordsMax: few },
  'src/delivery/cursors.ts': { batchCursors: few },
  'src/delivery/deferred-events.ts': {
    'crowdReaders.notices': [1, 2],
    'crowdReaders.messages': [1, 2],
    maxDeferredEvents: few,
    urgentPerRound: few,
    maxSlowEvents: few,
    handedPerTurn: few,
  },
  'src/delivery/floods.ts': {
    'maxQueued.events': [0, 2],
    'maxQueued.deliveries': [0, 2],
    sampleEvery: few,
    minAccounts: [1, 2],
    maxFloods: few,
  },
  'src/delivery/hub.ts': {
    sliceReaders: [1, 1],
    runWeight: few,
    waitingEvents: few,
    unslicedPerTurn: few,
    'crowdWhenBehind.notices': [1, 2],
    'crowdWhenBehind.messages': [1, 2],
  },
  'src/delivery/outbox.ts': { backlogMessages: few, toleratedBacklog: [0, 2], congestedReaders: few },
  'src/delivery/presence.ts': { frameAccounts: few },
  'src/delivery/recent-messages.ts': { maxRecentBytes: [512, 8_192] },
  'src/delivery/record-pacer.ts': { largePageBytes: few, bytesPerTurn: fewEntriesBytes },
  'src/delivery/shared-pushes.ts': { maxSharedBytes: [512, 8_192] },
  'src/delivery/shared-reads.ts': { blockRecords: few, maxBlocks: few, maxBytes: fewEntriesBytes },
  'src/delivery/skipping.ts': {
    'maxUnskipped.each': [1, 2],
    'maxUnskipped.eachOfMany': [1, 1],
    'maxUnskipped.together': few,
  },
  'src/delivery/weight.ts': { bytesPerWeight: few },
  'src/files/inventory.ts': { stepManifests: few },
  'src/gateway/bots/hook-delivery.ts': { pageRecords: few },
  'src/gateway/native/flush-queue.ts': { flushesPerTurn: few },
  'src/gateway/native/frame-writer.ts': { highWaterBytes: fewEntriesBytes },
  'src/gateway/native/load-notice.ts': { crowdConnections: few },
  'src/gateway/native/read-runner.ts': { readsAtOnce: few },
  'src/gateway/native/reader-progress.ts': { sentRuns: [4, 8] },
  'src/gateway/reads/history.ts': { pageRecords: few },
  'src/gateway/reads/limited-store.ts': { storeReadsAtOnce: few },
  'src/gateway/requests/fan-out-limit.ts': {
    deliveriesPerMs: few,
    burstMs: [0, 0],
    maxAheadMs: few,
    minReaders: [1, 2],
  },
  'src/gateway/requests/mention-index.ts': { 'maxIndexed.conversations': few, 'maxIndexed.mentions': few },
  'src/gateway/requests/writer-pacer.ts': { maxOverdue: few },
  'src/replication/formats/peer-frames.ts': { FRAME_TARGET_BYTES: fewEntriesBytes },
  'src/replication/membership/member-plan.ts': { CAUGHT_UP_ENTRIES: few },
  'src/replication/peers/peer-outbox.ts': { REPEATED_APPEND_BYTES: [1, 256] },
  'src/replication/replica/acknowledgement-gate.ts': { MAX_UNAPPLIED_BYTES: [0, 512] },
  'src/replication/replica/applier.ts': { SLICE_ENTRIES: few, MAX_STORE_PENDING_BYTES: [512, 8_192] },
  'src/replication/replica/driver.ts': {
    MAX_MESSAGE_BYTES: [64, 256],
    MAX_UNCOMMITTED_BYTES: fewEntriesBytes,
    MAX_PENDING_WRITES: few,
  },
  'src/replication/replica/packed-log.ts': { SLAB_BYTES: fewEntriesBytes },
  'src/replication/replica/snapshot-transfer.ts': { MAX_SENDING: [1, 1] },
  'src/replication/replica/spool-keeper.ts': { MAX_FILES: [2, 64] },
  'src/replication/replica/spool.ts': { FILE_BYTES: [256, 4_096] },
  'src/replication/requests/group-commit.ts': { BUSY_PROPOSALS: few, SMALL_BATCH: few, FULL_BATCH: few },
  'src/replication/requests/proposals.ts': { BATCH_PROPOSALS: few },
  'src/replication/requests/reads.ts': { SLICE_BARRIERS: few },
  'src/replication/requests/send-window.ts': { MIN_BYTES: [1, 256], PROBE_BYTES: [1, 1] },
  'src/search/batch.ts': { batchMessages: [2, 8], batchRemovals: few },
  'src/store/batch.ts': { LINKS_KEPT: [2, 8] },
  'src/store/chunk-joiner.ts': { JOINED_BYTES: fewEntriesBytes },
  'src/store/chunk-writer.ts': { COMPRESSED_MIN_BYTES: [1, 256], SLICE_BYTES: fewEntriesBytes },
  'src/store/chunk.ts': { CHUNK_RECORDS: few, CHUNK_BYTES: fewEntriesBytes },
  'src/store/export.ts': { PAGE_ENTRIES: few },
  'src/store/install.ts': { BATCH_BYTES: fewEntriesBytes },
  'src/store/state.ts': { BATCH_BYTES: fewEntriesBytes },
  'src/store/stream-reader.ts': { PAGE_CHUNKS: few },
  'src/store/sweeper.ts': { PAGE_KEYS: few },
  'src/store/transfer.ts': { FRAME_BYTES: [512, 4_096] },
  'src/store/view.ts': { PAGE_ENTRIES: few },
  'src/wal/log.ts': { BATCH_BYTES: fewEntriesBytes, INITIAL_BUFFER_BYTES: fewEntriesBytes },
  'src/web/model/message-window.ts': { maxLoadedMessages: [8, 16] },
  'src/web/session/details-loader.ts': { firstMembers: [1, 2] },
  'src/web/session/directory-loader.ts': { smallTeamPeople: [1, 8] },
  'src/web/session/followed-threads.ts': { maxSingleLoads: [0, 1], maxListed: few },
  'src/web/session/groups.ts': { maxSingleLoads: [0, 1] },
  'src/web/session/message-loader.ts': { messagesPerPage: [3, 6], messagesAround: [2, 2] },
  'src/web/session/previews.ts': { maxPreviews: [0, 2], 'maxPreviewMessages.unread': few },
  'src/web/session/reader.ts': { maxClosedMessages: few },
  'src/web/session/reload-events.ts': { smallGroupMembers: [0, 1] },
  'src/web/session/thread-reader.ts': { repliesPerPage: few },
  'test/simulation/connection.ts': { kernelBufferBytes: [0, 0] },
};

interface Bound {
  readonly name: string;
  readonly range: Range;
  readonly usual: number;
  readonly set: (value: number) => void;
}

const bounds: Bound[] = [];

/** Called by the files of a bundle. */
export function registerBound(bound: Bound): void {
  assert(typeof bound.usual === 'number', `${bound.name} exists`);
  bounds.push(bound);
}

/** Shrinks about half of the registered bounds and returns them as text. Adding a bound does not change the others of a seed. */
export function chooseBounds({ seed, bystanders = 0 }: Plan): readonly string[] {
  const draw = ({ name, range: [least, most], usual }: Bound): number => {
    const random = seededRandom(combineHashes(seed, hashText(name)) >>> 0);
    return random.below(2) === 0 ? usual : least + random.below(most - least + 1);
  };
  const floodsAlone = bounds.some((bound) => bound.name.endsWith(' minAccounts') && draw(bound) === 1);
  return bounds.flatMap((bound) => {
    const { name, usual, set } = bound;
    const isKept =
      // With a turn for each reader, a crowd would get its messages more slowly than they are written.
      (bystanders > 0 && / (sliceReaders|handedPerTurn)$/.test(name)) ||
      // The dead connection of one killed client would get writers refused for a minute after the last fault.
      (floodsAlone && name.endsWith(' maxOverdue'));
    const value = isKept ? usual : draw(bound);
    set(value);
    return value === usual ? [] : [`${name} = ${value}`];
  });
}
