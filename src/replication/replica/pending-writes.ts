/** The log writes of a driver that have not ended. Time is counted in ticks, so that a pause of the process does not count against the disk. */
export class PendingWrites {
  #begun = 0;
  #ended = 0;
  /** Number of the last write that changed the term or the vote. */
  #lastVote = 0;
  #waitedTicks = 0;
  #voteTicks = 0;

  get count(): number {
    return this.#begun - this.#ended;
  }

  /** Writes that have ended since the start. */
  get ended(): number {
    return this.#ended;
  }

  /** For how long writes have been pending without one of them ending. */
  get waitedTicks(): number {
    return this.#waitedTicks;
  }

  /** For how long a term or vote has been waiting for the disk. */
  get voteTicks(): number {
    return this.#voteTicks;
  }

  begin(changesVote: boolean): void {
    this.#begun++;
    if (changesVote) this.#lastVote = this.#begun;
  }

  /** Writes end in the order in which they began. */
  end(): void {
    this.#ended++;
    this.#waitedTicks = 0;
    if (this.#ended === this.#lastVote) this.#voteTicks = 0;
  }

  tick(): void {
    if (this.count > 0) this.#waitedTicks++;
    if (this.#ended < this.#lastVote) this.#voteTicks++;
  }
}
