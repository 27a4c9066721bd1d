import type { ConfState, MemberId } from '../../raft/index.ts';

/**
 * Whether the member is among the followers with the lowest ids, as many as the leader can miss. These may block their thread for a log
 * write: if their disks stall, the others still answer the heartbeats of a majority.
 */
export function isBlockingFollower(
  { voters, votersOutgoing }: ConfState,
  leader: MemberId,
  member: MemberId,
): boolean {
  if (votersOutgoing.length > 0 || member === leader || !voters.includes(member)) return false;
  const rank = voters.filter((id) => id < member && id !== leader).length;
  return rank < Math.floor((voters.length - 1) / 2);
}

/**
 * The followers that were the first to acknowledge the leader's newest entries. The others are spare: a commit does not wait for them. A
 * blocking follower is never spare, since it is usually the fastest and could not show it while its entries come late.
 */
export class FastestQuorum {
  readonly #leader: MemberId;
  readonly #conf: () => ConfState;
  /** Highest index first; at the same index, in order of arrival. */
  #ranking: { readonly member: MemberId; index: number }[] = [];

  constructor(leader: MemberId, conf: () => ConfState) {
    this.#leader = leader;
    this.#conf = conf;
  }

  acknowledged(member: MemberId, index: number): void {
    const known = this.#ranking.find((each) => each.member === member);
    if (known === undefined) this.#ranking.push({ member, index });
    else known.index = Math.max(known.index, index);
    if (known !== this.#ranking[0]) this.#ranking.sort((a, b) => b.index - a.index);
  }

  /** The leader or its links changed: nobody is spare until it has acknowledged again. */
  reset(): void {
    this.#ranking = [];
  }

  isSpare(member: MemberId): boolean {
    const conf = this.#conf();
    const { voters, votersOutgoing } = conf;
    if (votersOutgoing.length > 0 || isBlockingFollower(conf, this.#leader, member)) return false;
    // The leader is one of the majority.
    let missing = Math.floor(voters.length / 2);
    for (const faster of this.#ranking) {
      if (faster.member === member) return missing <= 0;
      if (voters.includes(faster.member)) missing--;
    }
    return false;
  }
}
