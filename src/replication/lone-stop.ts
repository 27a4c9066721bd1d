import type { MemberId } from '../raft/index.ts';
import { type Directory, noMembers, votersOf } from './formats/members.ts';
import type { Links } from './peers/links.ts';
import { TickSteps } from './tick-steps.ts';

/** Enough for a broken connection to be opened again. */
const ALONE_MS = 1_000;

export interface LoneStopOptions {
  readonly self: MemberId;
  readonly links: Links;
  /** Null while this node takes no part. */
  readonly directory: () => Directory | null;
  readonly reachesLeader: () => boolean;
  readonly onAlone: () => void;
}

/**
 * Notices that a stopping node has neither a leader nor a connected majority that could elect one, like the last node of a cluster that is
 * shut down. Each step of its stop would wait for the deadline of a request.
 */
export class LoneStop {
  readonly #options: LoneStopOptions;
  readonly #steps = new TickSteps();
  #isStopping = false;
  #aloneMs = 0;

  constructor(options: LoneStopOptions) {
    this.#options = options;
  }

  begin(): void {
    this.#isStopping = true;
  }

  tick(nowMs: number): void {
    const stepMs = this.#steps.next(nowMs);
    if (!this.#isStopping || this.#aloneMs >= ALONE_MS) return;
    this.#aloneMs = this.#options.reachesLeader() || this.#hasMajority() ? 0 : this.#aloneMs + stepMs;
    if (this.#aloneMs >= ALONE_MS) this.#options.onAlone();
  }

  #hasMajority(): boolean {
    const { self, links } = this.#options;
    const voters = votersOf(this.#options.directory() ?? noMembers);
    const connected = voters.filter((id) => id === self || links.nodeOf(id) !== null);
    return 2 * connected.length > voters.length;
  }
}
