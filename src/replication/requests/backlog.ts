import { assert } from '../../base/assert.ts';
import type { ProposalSource } from '../ports/engine.ts';

interface Held {
  readonly source: ProposalSource;
  readonly command: Uint8Array;
}

/** Proposals that wait for room in the send window. Their sources take turns, so that one's burst does not hold up the others. */
export class Backlog<Proposal extends Held> {
  /** The next source first. No list is empty. */
  readonly #bySource = new Map<ProposalSource, Proposal[]>();
  #count = 0;
  #bytes = 0;

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  add(proposal: Proposal): void {
    const own = this.#bySource.get(proposal.source);
    if (own === undefined) this.#bySource.set(proposal.source, [proposal]);
    else own.push(proposal);
    this.#count++;
    this.#bytes += proposal.command.length;
  }

  remove(proposal: Proposal): void {
    const own = this.#bySource.get(proposal.source);
    assert(own?.shift() === proposal, 'the proposals of a source leave in order');
    if (own.length === 0) this.#bySource.delete(proposal.source);
    this.#count--;
    this.#bytes -= proposal.command.length;
  }

  takeAll(source: ProposalSource): readonly Proposal[] {
    const all = [...(this.#bySource.get(source) ?? [])];
    for (const proposal of all) this.remove(proposal);
    return all;
  }

  /** Removes each proposal before it is yielded. */
  *takeWhile(hasRoom: () => boolean): Generator<Proposal> {
    for (const [source, own] of this.#bySource) {
      const [first] = own;
      if (first === undefined || !hasRoom()) return;
      this.remove(first);
      if (this.#bySource.delete(source)) this.#bySource.set(source, own);
      yield first;
    }
  }
}
