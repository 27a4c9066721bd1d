import type { Clock } from '../../base/clock.ts';
import { MIB } from '../../base/limits.ts';
import { type ConfChange, type ConfState, confChangeOf, type Entry, type Message } from '../../raft/index.ts';
import type { AppliedMark, StateStore } from '../../store/state-store.ts';
import { decodeEnvelope, type ProposalTag } from '../formats/envelope.ts';
import {
  changeMembers,
  type Directory,
  decodeDirectory,
  encodeDirectory,
  noMembers,
  requireKnownFormat,
} from '../formats/members.ts';
import type { StateMachine } from '../ports/state-machine.ts';

/** Longest run of applying before the event loop continues. */
const SLICE_MS = 8;
const SLICE_ENTRIES = 1_024;
/** Cluster time between two positions at which nodes compare their states. */
const CHECKPOINT_MS = 10_000;
/** Applying waits while the store has more bytes to write. */
const MAX_STORE_PENDING_BYTES = 16 * MIB;

export interface AppliedProposal<Result> {
  readonly tag: ProposalTag;
  readonly index: number;
  readonly result: Result;
}

/** The effects of entries that were applied together, in log order. */
export interface AppliedSlice<Result, Event> {
  /** Position of the last entry. */
  readonly index: number;
  readonly term: number;
  /** Proposals of this node. */
  readonly proposals: readonly AppliedProposal<Result>[];
  readonly events: readonly Event[];
}

export interface ApplierPorts<Result, Event> {
  applied(slice: AppliedSlice<Result, Event>): void;
  applyConfChange(change: ConfChange): ConfState;
  /** Index of the snapshot that the core has accepted and that is being installed, or null. */
  installingIndex(): number | null;
  membersChanged(directory: Directory): void;
  /** Passes on the responses of a completed message of the core. */
  release(responses: readonly Message[]): void;
  fatal(error: unknown): void;
}

export interface ApplierOptions<Result, Event> {
  readonly machine: StateMachine<Result, Event>;
  readonly store: StateStore;
  readonly clock: Clock;
  readonly defer: (action: () => void) => void;
  /** Whether a caller on this node waits for the proposal. */
  readonly isOwn: (tag: ProposalTag) => boolean;
  /** The newest command format that the machine can read. */
  readonly newestFormat: number;
  readonly ports: ApplierPorts<Result, Event>;
}

/**
 * Applies committed entries in log order to the state machine and the store, then tells callers and subscribers. Works in slices, so that
 * heartbeats are not delayed, and waits for a slow store.
 *
 * Invariant: the store's mark is the last applied entry, and each entry is applied once even if the core repeats it.
 */
export class Applier<Result, Event> {
  readonly #options: ApplierOptions<Result, Event>;
  readonly #ports: ApplierPorts<Result, Event>;
  #mark: AppliedMark;
  #directory: Directory;
  readonly #queue: Message[] = [];
  /** Index of the next entry within the first message. */
  #position = 0;
  /** A deferred call will continue with the queue. */
  #isResuming = false;
  #stopped = false;
  #idleWaiters: (() => void)[] = [];

  constructor(options: ApplierOptions<Result, Event>, mark: AppliedMark) {
    this.#options = options;
    this.#ports = options.ports;
    this.#mark = mark;
    this.#directory = mark.index === 0 ? noMembers : decodeDirectory(mark.engine);
  }

  get mark(): AppliedMark {
    return this.#mark;
  }

  get directory(): Directory {
    return this.#directory;
  }

  /** `mayWait`: until the next call of `run`, unless a whole slice is waiting. */
  enqueue(message: Message, mayWait = false): void {
    this.#queue.push(message);
    const backlog = (message.entries.at(-1)?.index ?? 0) - this.#mark.index;
    if (!mayWait || backlog >= SLICE_ENTRIES) this.run();
  }

  run(): void {
    if (!this.#isResuming && this.#queue.length > 0) this.#run();
  }

  /** Resolves when the queue is empty, or the applier has stopped. */
  async idle(): Promise<void> {
    this.run();
    if (this.#stopped || this.#queue.length === 0) return;
    await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
  }

  /** A snapshot replaced the state. */
  reset(mark: AppliedMark): void {
    this.#mark = mark;
    this.#directory = decodeDirectory(mark.engine);
    this.#ports.membersChanged(this.#directory);
  }

  stop(): void {
    this.#stopped = true;
    this.#wakeIdle();
  }

  #run(): void {
    try {
      while (!this.#stopped && this.#queue.length > 0) {
        if (this.#options.store.pendingBytes > MAX_STORE_PENDING_BYTES) {
          this.#waitForStore();
          return;
        }
        if (this.#slice()) continue;
        this.#isResuming = true;
        this.#options.defer(() => this.#resume());
        return;
      }
      this.#wakeIdle();
    } catch (error) {
      this.#stopped = true;
      this.#ports.fatal(error);
    }
  }

  #resume(): void {
    this.#isResuming = false;
    this.#run();
  }

  #wakeIdle(): void {
    const waiters = this.#idleWaiters;
    this.#idleWaiters = [];
    for (const wake of waiters) wake();
  }

  #waitForStore(): void {
    this.#isResuming = true;
    this.#options.store.flush().then(
      () => this.#resume(),
      (error) => this.#ports.fatal(error),
    );
  }

  /** Returns false when the time budget is used up. Ends at a checkpoint, so that all nodes stage the same changes there. */
  #slice(): boolean {
    const { clock, store, machine } = this.#options;
    const endMs = clock.monotonicMs() + SLICE_MS;
    const proposals: AppliedProposal<Result>[] = [];
    const events: Event[] = [];
    const finished: Message[] = [];
    const before = this.#mark.index;
    let count = 0;
    let withinBudget = true;
    let checkpoint = false;
    for (
      let head = this.#queue[0];
      head !== undefined && withinBudget && !checkpoint;
      head = this.#queue[0]
    ) {
      const entry = head.entries[this.#position];
      if (entry === undefined) {
        this.#queue.shift();
        this.#position = 0;
        finished.push(head);
        continue;
      }
      this.#position++;
      const { clusterMs } = this.#mark;
      this.#apply(entry, proposals, events);
      checkpoint = isCheckpoint(clusterMs, this.#mark.clusterMs);
      // One entry can take milliseconds, so the clock is read after each.
      withinBudget = ++count < SLICE_ENTRIES && clock.monotonicMs() < endMs;
    }
    if (this.#mark.index > before) {
      store.stage(this.#mark, machine.takeChanges(), checkpoint);
      this.#ports.applied({ index: this.#mark.index, term: this.#mark.term, proposals, events });
    }
    for (const message of finished) this.#ports.release(message.responses);
    return withinBudget;
  }

  #apply(entry: Entry, proposals: AppliedProposal<Result>[], events: Event[]): void {
    const { index, term } = entry;
    // Already covered by a snapshot.
    if (index <= this.#mark.index) return;
    // The core already has the members of a snapshot that is being installed: an earlier change must not alter them.
    if (index <= (this.#ports.installingIndex() ?? 0)) return;
    const change = confChangeOf(entry);
    if (change !== null) {
      this.#changeMembers(change);
      this.#mark = { ...this.#mark, index, term, engine: encodeDirectory(this.#directory) };
      return;
    }
    if (entry.data.length === 0) {
      this.#mark = { ...this.#mark, index, term };
      return;
    }
    const { tag, time, command } = decodeEnvelope(entry.data);
    const applied = this.#options.machine.apply({ index, time, format: this.#directory.format, command });
    const { wallMs, clusterMs } = time;
    this.#mark = { index, term, wallMs, clusterMs, engine: this.#mark.engine };
    for (const event of applied.events) events.push(event);
    if (this.#options.isOwn(tag)) proposals.push({ tag, index, result: applied.result });
  }

  #changeMembers(change: ConfChange): void {
    const conf = this.#ports.applyConfChange(change);
    this.#directory = changeMembers(this.#directory, change, conf);
    requireKnownFormat(this.#directory, this.#options.newestFormat);
    this.#ports.membersChanged(this.#directory);
  }
}

/** Whether nodes compare their states after the entry that advanced cluster time. */
function isCheckpoint(beforeMs: number, afterMs: number): boolean {
  return Math.floor(beforeMs / CHECKPOINT_MS) !== Math.floor(afterMs / CHECKPOINT_MS);
}
