import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import type { MemberId, Message, PeerStatus, Snapshot } from '../../raft/index.ts';
import type { AppliedMark, SnapshotInstall, StateStore } from '../../store/state-store.ts';
import { decodeDirectory } from '../formats/members.ts';
import { decodeMark, encodeMark, isSnapshotRequest, snapshotRequest } from '../formats/peer-frames.ts';
import type { PeerIdentity, PeerTransport } from '../ports/peer-transport.ts';

/** How long the leader waits for the member's request, and for its acknowledgement after the copy was sent. */
const REQUEST_TIMEOUT_MS = 3_000;
const ACKNOWLEDGE_TIMEOUT_MS = 30_000;
const MAX_SENDING = 4;

interface Sending {
  readonly member: MemberId;
  /** Lower bound for the index of the copy. Null until the member requests it. */
  readonly index: number | null;
  /** Null while the copy is being sent. */
  deadlineMs: number | null;
}

export interface SenderOptions {
  readonly store: StateStore;
  readonly clock: Clock;
  /** The core's view of a member; undefined unless this node leads it. */
  readonly peer: (member: MemberId) => Pick<PeerStatus, 'state' | 'match' | 'pendingSnapshot'> | undefined;
  readonly failed: (member: MemberId) => void;
}

/**
 * The leader's side. The core's MsgSnap announces a snapshot, and the member then fetches the current state over a stream. A copy that is
 * not requested, aborted or not acknowledged is reported as failed, because the core sends that member nothing else in the meantime.
 */
export class SnapshotSender {
  readonly #options: SenderOptions;
  readonly #sending = new Map<MemberId, Sending>();
  /** A stream can outlast the link, and so its entry in `#sending`. */
  readonly #streams = new Set<Sending>();

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  /** Lower bound for the index of the copy that a member is fetching or installing; null if there is none. */
  indexFor(member: MemberId): number | null {
    const stream = [...this.#streams].findLast((sending) => sending.member === member);
    return (stream ?? this.#sending.get(member))?.index ?? null;
  }

  announced(member: MemberId): void {
    this.#await(member, null, REQUEST_TIMEOUT_MS);
  }

  #await(member: MemberId, index: number | null, timeoutMs: number): void {
    this.#sending.set(member, { member, index, deadlineMs: this.#options.clock.monotonicMs() + timeoutMs });
  }

  linkDown(member: MemberId): void {
    this.#fail(member);
  }

  tick(nowMs: number): void {
    for (const { member, deadlineMs } of [...this.#sending.values()]) {
      if (deadlineMs === null) continue;
      const peer = this.#options.peer(member);
      if (peer?.state !== 'snapshot') this.#sending.delete(member);
      // After an acknowledgement the core keeps waiting if the entries after the copy are compacted.
      else if (nowMs > deadlineMs || peer.match >= peer.pendingSnapshot) this.#fail(member);
    }
  }

  #fail(member: MemberId): void {
    if (this.#sending.delete(member)) this.#options.failed(member);
  }

  /** Answers a member's request on a stream. */
  async *serve(from: PeerIdentity, request: Uint8Array): AsyncGenerator<Uint8Array> {
    if (!isSnapshotRequest(request)) throw new CodedError('BAD_REQUEST', 'unknown stream');
    const running = [...this.#sending.values()].filter(({ deadlineMs }) => deadlineMs === null).length;
    if (running >= MAX_SENDING) throw new CodedError('BUSY');
    const member = from.incarnation;
    const sending = { member, index: this.#options.store.mark?.index ?? 0, deadlineMs: null };
    this.#sending.set(member, sending);
    this.#streams.add(sending);
    let complete = false;
    let copy: AsyncIterator<Uint8Array> | null = null;
    try {
      const { mark, chunks } = await this.#options.store.exportSnapshot();
      copy = chunks[Symbol.asyncIterator]();
      yield encodeMark(mark);
      for (let next = await copy.next(); next.done !== true; next = await copy.next()) yield next.value;
      complete = true;
    } finally {
      this.#streams.delete(sending);
      if (complete) this.#await(member, sending.index, ACKNOWLEDGE_TIMEOUT_MS);
      // The member may be fetching another copy by now.
      else if (this.#sending.get(member) === sending) this.#fail(member);
      // A reader may leave after the position. An unfinished copy would hold resources of the store.
      await copy?.return?.();
    }
  }
}

/** A complete copy of a state that is not installed yet. */
export interface FetchedCopy {
  readonly install: SnapshotInstall;
  readonly mark: AppliedMark;
}

/** Fetches a copy of the state from a peer; null if `isWanted` refuses its position. Rejects when the copy is incomplete or damaged. */
export async function fetchCopy(
  { transport, store }: { readonly transport: Pick<PeerTransport, 'openStream'>; readonly store: StateStore },
  node: number,
  isWanted: (mark: AppliedMark) => boolean,
): Promise<FetchedCopy | null> {
  const stream = (await transport.openStream(node, snapshotRequest))[Symbol.asyncIterator]();
  try {
    const first = await stream.next();
    if (first.done === true) throw new CodedError('UNAVAILABLE', 'the stream was empty');
    const mark = decodeMark(first.value);
    if (!isWanted(mark)) return null;
    const install = await store.beginInstall();
    try {
      for (let next = await stream.next(); next.done !== true; next = await stream.next()) {
        await install.write(next.value);
      }
      if (!install.complete) throw new CodedError('UNAVAILABLE', 'the copy ended early');
    } catch (error) {
      await install.abort();
      throw error;
    }
    return { install, mark };
  } finally {
    await stream.return?.();
  }
}

export interface ReceiverOptions {
  readonly transport: Pick<PeerTransport, 'openStream'>;
  readonly store: StateStore;
  readonly logger: Logger;
  readonly appliedIndex: () => number;
  /** While a copy is installed, new ones are ignored: the core would accept one whose content is gone by the time it is installed. */
  readonly isInstalling: () => boolean;
  /** Passes the message to the core. Returns whether the core accepted it, and so will call `install`. */
  readonly step: (message: Message) => boolean;
}

/** The follower's side: fetches one copy at a time, and passes the leader's MsgSnap to the core once the copy is complete. */
export class SnapshotReceiver {
  readonly #options: ReceiverOptions;
  /** The newest announcement while a copy is fetched; else null. */
  #announcement: Message | null = null;
  #ready: FetchedCopy | null = null;
  /** The leader repeats a refused copy at once, and an ignored one after `REQUEST_TIMEOUT_MS`. */
  #ignoresNext = false;
  /** The latest copy that did not fit the disk. */
  #tooLarge: { readonly reason: string; readonly appliedIndex: number } | null = null;
  #stopped = false;

  constructor(options: ReceiverOptions) {
    this.#options = options;
  }

  alarms(): readonly string[] {
    return this.#tooLarge?.appliedIndex === this.#options.appliedIndex()
      ? [`disk: too little room to catch up: ${this.#tooLarge.reason}`]
      : [];
  }

  /** The leader at `node` announces that this node needs a snapshot. */
  announced(message: Message, node: number): void {
    if (this.#announcement !== null) {
      // The copy holds only committed entries, so it serves a later leader too. The core would ignore it under the old term.
      if (message.term > this.#announcement.term) this.#announcement = message;
      return;
    }
    if (this.#stopped || this.#options.isInstalling()) return;
    if (this.#ignoresNext) {
      this.#ignoresNext = false;
      return;
    }
    this.#announcement = message;
    const done = (): void => {
      this.#announcement = null;
    };
    this.#fetch(message, node).then(done, (error) => {
      done();
      if (this.#stopped) return;
      const reason = error instanceof Error ? error.message : String(error);
      if (error instanceof CodedError && error.code === 'LOW_SPACE') {
        this.#tooLarge = { reason, appliedIndex: this.#options.appliedIndex() };
        this.#ignoresNext = true;
      }
      this.#options.logger.warn({ node, reason }, 'a snapshot could not be fetched');
    });
  }

  async #fetch(message: Message, node: number): Promise<void> {
    const { transport, store, logger } = this.#options;
    const isWanted = ({ index }: AppliedMark): boolean => {
      logger.info({ node, index }, 'fetching a snapshot');
      return index > this.#options.appliedIndex();
    };
    const copy = await fetchCopy({ transport, store }, node, isWanted);
    if (copy === null) return;
    const used = !this.#stopped && this.#offer(this.#announcement ?? message, copy);
    if (!used) await copy.install.abort();
  }

  #offer(message: Message, copy: FetchedCopy): boolean {
    const { index, term, engine } = copy.mark;
    const snapshot = { meta: { index, term, confState: decodeDirectory(engine).conf }, data: engine };
    this.#ready = copy;
    if (this.#options.step({ ...message, snapshot })) return true;
    this.#ready = null;
    return false;
  }

  /** Replaces the state by the copy that the core accepted. */
  async install(snapshot: Snapshot): Promise<AppliedMark> {
    const ready = this.#ready;
    if (ready === null || ready.mark.index !== snapshot.meta.index) {
      throw new CodedError('INTERNAL', 'the core accepted a snapshot that was not fetched');
    }
    this.#ready = null;
    return await ready.install.commit();
  }

  stop(): void {
    this.#stopped = true;
  }
}
