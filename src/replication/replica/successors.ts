import type { Clock } from '../../base/clock.ts';
import type { MemberId, PeerStatus } from '../../raft/index.ts';
import { type Directory, isVoter } from '../formats/members.ts';
import type { Links } from '../peers/links.ts';

export interface SuccessorsOptions {
  readonly self: MemberId;
  readonly clock: Clock;
  readonly links: Links;
  /** For how long a healthy member may have been silent. */
  readonly activity: { readonly silenceMs: number };
  readonly peers: () => readonly PeerStatus[];
  /** Of the log in memory. */
  readonly firstIndex: () => number;
  readonly directory: () => Directory;
}

/** Chooses the voter that takes over from a leader. */
export class Successors {
  readonly #options: SuccessorsOptions;
  readonly #lastReceivedMs = new Map<MemberId, number>();

  constructor(options: SuccessorsOptions) {
    this.#options = options;
  }

  heard(member: MemberId): void {
    this.#lastReceivedMs.set(member, this.#options.clock.monotonicMs());
  }

  linkDown(member: MemberId): void {
    this.#lastReceivedMs.delete(member);
  }

  /** Null if the member was not heard on its current link. */
  lastReceivedMs(member: MemberId): number | null {
    return this.#lastReceivedMs.get(member) ?? null;
  }

  /** The most up-to-date of the connected and eligible voters. */
  best(isEligible: (peer: PeerStatus) => boolean): MemberId | null {
    const { self, links, peers, directory } = this.#options;
    const successor = peers()
      .filter(({ id }) => isVoter(directory(), id) && links.nodeOf(id) !== null)
      .sort((a, b) => Number(b.recentActive) - Number(a.recentActive) || b.match - a.match)
      .find((peer) => peer.id !== self && isEligible(peer));
    return successor?.id ?? null;
  }

  /** Only a voter that was heard recently and is not far behind: writes stall until it takes over. */
  bestHealthy(mayLead: (member: MemberId) => boolean): MemberId | null {
    const { clock, activity, firstIndex } = this.#options;
    const sinceMs = clock.monotonicMs() - activity.silenceMs;
    return this.best(
      ({ id, state, match }) =>
        mayLead(id) &&
        state === 'replicate' &&
        match + 1 >= firstIndex() &&
        (this.lastReceivedMs(id) ?? sinceMs) > sinceMs,
    );
  }
}
