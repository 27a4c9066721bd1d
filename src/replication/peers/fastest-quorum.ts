import type { ConfState, MemberId } from '../../raft/index.ts';

/** The followers that were the first to acknowledge the leader's newest entries. The others are spare: a commit does not wait for them. */
export class FastestQuorum {
  readonly #conf: () => ConfState;
  /** Highest index first; at the same index, in order of arrival. */
  #ranking: { readonly member: MemberId; index: number }[] = [];

  constructor(conf: () => ConfState) {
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
    const { voters, votersOutgoing } = this.#conf();
    if (votersOutgoing.length > 0) return false;
    // The leader is one of the majority.
    let missing = Math.floor(voters.length / 2);
    for (const faster of this.#ranking) {
      if (faster.member === member) return missing <= 0;
      if (voters.includes(faster.member)) missing--;
    }
    return false;
  }
}
