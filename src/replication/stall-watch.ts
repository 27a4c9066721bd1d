import type { Logger } from '../base/logger.ts';
import { type MemberId, type Message, NONE } from '../raft/index.ts';
import { TickSteps } from './tick-steps.ts';

/** Long enough that a short delay does not move thousands of clients. */
const STALL_MS = 3_000;
/** Applying this many takes seconds. */
const FAR_BEHIND_ENTRIES = 65_536;

export interface StallWatchOptions {
  readonly self: MemberId;
  readonly logger: Logger;
  /** Null while this node takes no part. */
  readonly replica: () => { readonly leader: MemberId; readonly appliedIndex: number } | null;
  readonly onStall: () => void;
}

/**
 * Notices a follower that applies nothing although its leader has committed more: its disk hangs or is full, or it waits for a snapshot.
 * One that is far behind counts too. It still answers pings, so its readers would not notice that they miss messages.
 */
export class StallWatch {
  readonly #options: StallWatchOptions;
  #committedIndex = 0;
  #appliedIndex = 0;
  #waitedMs = 0;
  readonly #steps = new TickSteps();

  constructor(options: StallWatchOptions) {
    this.#options = options;
  }

  /** Ends with the next applied entry, unless the node is far behind. */
  get isStalled(): boolean {
    if (this.#waitedMs < STALL_MS) return false;
    const replica = this.#options.replica();
    return (
      replica !== null &&
      (replica.appliedIndex === this.#appliedIndex || this.#isFarBehind(replica.appliedIndex))
    );
  }

  #isFarBehind(appliedIndex: number): boolean {
    return this.#committedIndex - appliedIndex > FAR_BEHIND_ENTRIES;
  }

  alarms(): readonly string[] {
    if (!this.isStalled) return [];
    const cause = this.#isFarBehind(this.#appliedIndex)
      ? 'is far behind the others'
      : 'cannot apply committed entries';
    return [`stalled: this node ${cause}, and serves no clients`];
  }

  /** The core's own commit index does not pass the end of its log. */
  received({ commit, snapshot }: Message): void {
    this.#committedIndex = Math.max(this.#committedIndex, commit, snapshot?.meta.index ?? 0);
  }

  tick(nowMs: number): void {
    const { self, logger, replica, onStall } = this.#options;
    const { leader = NONE, appliedIndex = 0 } = replica() ?? {};
    const stepMs = this.#steps.next(nowMs);
    const keepsUp = appliedIndex !== this.#appliedIndex && !this.#isFarBehind(appliedIndex);
    this.#appliedIndex = appliedIndex;
    if (keepsUp || appliedIndex >= this.#committedIndex) {
      if (this.#waitedMs >= STALL_MS) logger.info({}, 'no longer stalled');
      this.#waitedMs = 0;
      return;
    }
    if (leader === NONE || leader === self || this.isStalled) return;
    this.#waitedMs += stepMs;
    if (!this.isStalled) return;
    logger.warn({ appliedIndex, committedIndex: this.#committedIndex }, 'stalled: disconnecting readers');
    onStall();
  }
}
