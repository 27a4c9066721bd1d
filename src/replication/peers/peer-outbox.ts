import type { Clock, Timer } from '../../base/clock.ts';
import { KIB } from '../../base/limits.ts';
import { type MemberId, type Message, type MessageType, makeMessage, NONE } from '../../raft/index.ts';
import { isWireType, messageSize } from '../formats/message-codec.ts';
import { encodeFrame, FRAME_TARGET_BYTES } from '../formats/peer-frames.ts';
import type { Lane, PeerTransport } from '../ports/peer-transport.ts';
import type { FastestQuorum } from './fastest-quorum.ts';
import type { Links } from './links.ts';

/** Small and urgent messages, which must not queue behind appends. */
const controlTypes: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgAppResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgTimeoutNow',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgPreVote',
  'MsgPreVoteResp',
]);

export interface PeerOutboxOptions {
  readonly transport: PeerTransport;
  readonly links: Links;
  readonly clock: Pick<Clock, 'after'>;
  readonly quorum: Pick<FastestQuorum, 'isSpare'>;
  /** Called for each message that could not be sent. */
  readonly lost: (message: Message) => void;
  /** Runs an action once, soon. */
  readonly defer: (action: () => void) => void;
  /** Whether clients of that node may wait for committed entries. */
  readonly hasReaders: (node: number) => boolean;
}

/** When a batch is sent: at the end of this run, after the responses of this run, if a commit is overdue, or with the next tick. */
const NOW = 3;
const SOON = 2;
const IF_OVERDUE = 1;
const WITH_TICK = 0;
const COMMIT_CHECK_MS = 5;
const REPEATED_APPEND_BYTES = 4 * KIB;

interface Batch {
  messages: Message[];
  bytes: number;
  urgency: number;
}

interface Peer extends Record<Lane, Batch> {
  /** Position of the last entry that was sent or queued. */
  term: number;
  index: number;
  /** The index that precedes the entries of the last append. */
  start: number;
  /** Highest commit index that was sent or queued. */
  commit: number;
  /** Commit index that a client of the peer waits for. */
  awaited: number;
  /** Last entry that must be committed at the next check. */
  due: number;
}

/**
 * Sends the core's messages in batches: one frame per peer and lane.
 *
 * An append without entries only announces a commit index. It is sent after the responses to local clients, because waking a peer may cost
 * this process its CPU core. If no client of the peer waits for the commit, it is sent with the next frame or tick. A later append at the
 * same position replaces it.
 *
 * A spare follower without readers gets its entries with the next tick, joined to one append, which saves it and the leader most writes. If
 * a faster follower stalls, it gets them within two checks of the commit index, and the two change places.
 *
 * A repeated acknowledgement also waits for the next frame or tick. It is still sent, because a probing leader needs it.
 */
export class PeerOutbox {
  readonly #transport: PeerTransport;
  readonly #links: Links;
  readonly #lost: (message: Message) => void;
  readonly #hasReaders: (node: number) => boolean;
  readonly #peers = new Map<MemberId, Peer>();
  readonly #defer: (action: () => void) => void;
  readonly #clock: PeerOutboxOptions['clock'];
  readonly #quorum: PeerOutboxOptions['quorum'];
  #check: Timer | null = null;
  #isScheduled = false;
  #stopped = false;
  /** The last acknowledgement that was sent. */
  #acknowledged = { to: NONE, term: 0, index: 0 };

  constructor({ transport, links, lost, defer, hasReaders, clock, quorum }: PeerOutboxOptions) {
    this.#transport = transport;
    this.#links = links;
    this.#lost = lost;
    this.#hasReaders = hasReaders;
    this.#defer = defer;
    this.#clock = clock;
    this.#quorum = quorum;
  }

  add(messages: readonly Message[]): void {
    for (const message of messages) {
      if (isWireType(message.type)) this.#add(message);
    }
  }

  /** A client of that member waits until `index` is committed. */
  expectCommit(member: MemberId, index: number): void {
    const peer = this.#peerOf(member);
    if (index <= peer.awaited) return;
    peer.awaited = index;
    if (peer.bulk.messages.length > 0) peer.bulk.urgency = Math.max(peer.bulk.urgency, SOON);
  }

  #peerOf(member: MemberId): Peer {
    let peer = this.#peers.get(member);
    if (peer === undefined) {
      peer = {
        control: emptyBatch(),
        bulk: emptyBatch(),
        term: 0,
        index: 0,
        start: 0,
        commit: 0,
        awaited: 0,
        due: 0,
      };
      this.#peers.set(member, peer);
    }
    return peer;
  }

  #add(original: Message): void {
    const { type, to } = original;
    const peer = this.#peerOf(to);
    const isRepeated = repeatsAppend(original, peer);
    const message = isRepeated ? shorten(original) : original;
    const lane: Lane = controlTypes.has(type) ? 'control' : 'bulk';
    const batch = peer[lane];
    const urgency = type === 'MsgApp' ? this.#urgencyOfAppend(message, peer) : this.#urgencyOf(message);
    if (type === 'MsgReadIndexResp') this.expectCommit(to, message.index);
    const size = messageSize(message);
    if (batch.bytes + size > FRAME_TARGET_BYTES) this.#send(to, lane, batch);
    if (!joinAppend(batch.messages, message)) batch.messages.push(message);
    batch.bytes += size;
    batch.urgency = Math.max(batch.urgency, urgency);
    // Nothing may be joined to it: a follower that has committed its first entry would ignore the rest.
    if (isRepeated) this.#send(to, lane, batch);
  }

  #urgencyOf(message: Message): number {
    return this.#isRepeated(message) ? WITH_TICK : NOW;
  }

  #urgencyOfAppend({ to, term, index, entries, commit }: Message, peer: Peer): number {
    const isAwaited = peer.awaited > peer.commit;
    // Otherwise the append probes or repairs the peer's log.
    const continues = term === peer.term && index === peer.index;
    peer.commit = term === peer.term ? Math.max(peer.commit, commit) : commit;
    peer.term = term;
    peer.start = index;
    peer.index = index + entries.length;
    const node = this.#links.nodeOf(to);
    const mayWait = continues && !isAwaited && node !== null && !this.#hasReaders(node);
    if (entries.length === 0) return mayWait ? WITH_TICK : SOON;
    return mayWait && this.#quorum.isSpare(to) ? IF_OVERDUE : NOW;
  }

  #isRepeated({ type, reject, to, term, index }: Message): boolean {
    if (type !== 'MsgAppResp' || reject) return false;
    const last = this.#acknowledged;
    if (last.to === to && last.term === term && last.index === index) return true;
    this.#acknowledged = { to, term, index };
    return false;
  }

  /** Sends urgent batches, and schedules the less urgent ones. */
  flush(): void {
    this.#flush(NOW);
    for (const { bulk, commit, index } of this.#peers.values()) {
      if (bulk.urgency === SOON) this.#flushSoon();
      else if (bulk.urgency === IF_OVERDUE && commit < index) this.#planCheck();
    }
  }

  #planCheck(): void {
    if (this.#check !== null) return;
    for (const peer of this.#peers.values()) peer.due = peer.index;
    this.#check = this.#clock.after(COMMIT_CHECK_MS, () => {
      this.#check = null;
      for (const { bulk, commit, due } of this.#peers.values()) {
        if (bulk.urgency === IF_OVERDUE && commit < due) bulk.urgency = NOW;
      }
      this.flush();
    });
  }

  #flushSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    // Responses reach their sockets with the next deferred action, so wait for the one after it.
    this.#defer(() =>
      this.#defer(() => {
        this.#isScheduled = false;
        this.#flush(SOON);
      }),
    );
  }

  /** Sends all batches. */
  flushAll(): void {
    this.#flush(WITH_TICK);
  }

  stop(): void {
    this.#stopped = true;
    this.#check?.cancel();
  }

  #flush(urgency: number): void {
    if (this.#stopped) return;
    for (const [member, { control, bulk }] of this.#peers) {
      if (control.urgency >= urgency) this.#send(member, 'control', control);
      if (bulk.urgency >= urgency) this.#send(member, 'bulk', bulk);
      if (this.#links.nodeOf(member) === null) this.#peers.delete(member);
    }
  }

  #send(member: MemberId, lane: Lane, batch: Batch): void {
    const { messages } = batch;
    if (messages.length === 0) return;
    batch.messages = [];
    batch.bytes = 0;
    batch.urgency = WITH_TICK;
    const node = this.#links.nodeOf(member);
    if (node !== null && this.#transport.send(node, lane, encodeFrame({ kind: 'raft', messages }))) return;
    for (const message of messages) this.#lost(message);
  }
}

function emptyBatch(): Batch {
  return { messages: [], bytes: 0, urgency: WITH_TICK };
}

function repeatsAppend({ type, term, index, entries }: Message, peer: Peer): boolean {
  if (type !== 'MsgApp' || entries.length === 0) return false;
  return term === peer.term && index === peer.start && index < peer.index;
}

/**
 * The core repeats a probe after each heartbeat response, and those overtake it on their own lane. Whole copies would fill a slow network;
 * the first entry is enough to end the probing if the original was lost.
 */
function shorten(append: Message): Message {
  const { to, from, term, index, logTerm, entries, commit } = append;
  if (messageSize(append) <= REPEATED_APPEND_BYTES) return append;
  return makeMessage('MsgApp', to, from, term, { index, logTerm, entries: entries.slice(0, 1), commit });
}

/** Extends the last message if both are appends and `next` begins where it ends. */
function joinAppend(messages: Message[], next: Message): boolean {
  const last = messages.at(-1);
  if (last?.type !== 'MsgApp' || next.type !== 'MsgApp' || last.term !== next.term) return false;
  const { to, from, term, index, logTerm, entries } = last;
  if (next.index !== index + entries.length) return false;
  messages[messages.length - 1] =
    entries.length === 0
      ? next
      : makeMessage('MsgApp', to, from, term, {
          index,
          logTerm,
          entries: entries.concat(next.entries),
          commit: next.commit,
        });
  return true;
}
