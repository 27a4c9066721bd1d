import type { Violation } from './history.ts';

export interface TermAndVote {
  readonly term: number;
  /** 0: none. */
  readonly vote: number;
}

/** For each disk, across restarts: the term never decreases, and the vote never changes within a term. */
export class TermsAndVotes {
  /** The last values passed to the log, which a crash may lose, and the last ones reported as durable. */
  readonly #written = new Map<number, TermAndVote>();
  readonly #durable = new Map<number, TermAndVote>();

  /** Passed to the log. */
  onWrite(disk: number, next: TermAndVote): Violation | null {
    const violation = judge(disk, this.#written.get(disk), next, 'writes');
    this.#written.set(disk, next);
    return violation;
  }

  /** Reported as durable by the log. */
  onDurable(disk: number, now: TermAndVote): void {
    this.#durable.set(disk, now);
  }

  /** The node sends its vote to a candidate, or leads with its vote for itself. */
  onVoteSent(disk: number, { term, vote }: TermAndVote): Violation | null {
    const onDurable = this.#durable.get(disk);
    // A vote in a later term is harmless: the node never votes in an earlier one again.
    if (
      onDurable !== undefined &&
      (onDurable.term > term || (onDurable.term === term && onDurable.vote === vote))
    )
      return null;
    const has = onDurable === undefined ? 'nothing' : `term ${onDurable.term} with vote ${onDurable.vote}`;
    const text = `node ${disk} acts on its vote for ${vote} in term ${term}; on its disk is ${has}`;
    return { kind: 'not-durable', text };
  }

  /** A process starts and finds these values. */
  onRecovery(disk: number, found: TermAndVote): Violation | null {
    const violation = judge(disk, this.#durable.get(disk), found, 'finds after a restart');
    this.#written.set(disk, found);
    this.#durable.set(disk, found);
    return violation;
  }
}

function judge(
  disk: number,
  before: TermAndVote | undefined,
  next: TermAndVote,
  does: string,
): Violation | null {
  if (before === undefined) return null;
  const text = `node ${disk} ${does} term ${next.term} with vote ${next.vote}, after term ${before.term} with vote ${before.vote}`;
  if (next.term < before.term) return { kind: 'term-fell', text };
  const changed = next.term === before.term && before.vote !== 0 && next.vote !== before.vote;
  return changed ? { kind: 'vote-changed', text } : null;
}
