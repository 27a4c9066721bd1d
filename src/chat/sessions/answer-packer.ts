/**
 * Packs the answers of sessions again after they were needed. Most sessions are idle for days, and decoded answers take many times the
 * memory. This changes no row and no result.
 */

interface Packable {
  packAnswers(): void;
}

/** A busy session is packed too, at most once in this time. */
const roundMs = 10_000;
const sessionsPerEntry = 4;

export class AnswerPacker {
  /** Since this round began. */
  #unpacked: Packable[] = [];
  #due: Packable[] = [];
  #nextRoundMs = 0;

  noteUnpacked(session: Packable): void {
    this.#unpacked.push(session);
  }

  /** Call it between entries. */
  packSome(clusterMs: number): void {
    if (this.#due.length === 0) {
      if (clusterMs < this.#nextRoundMs) return;
      this.#nextRoundMs = clusterMs + roundMs;
      this.#due = this.#unpacked;
      this.#unpacked = [];
    }
    for (let left = sessionsPerEntry; left > 0; left--) this.#due.pop()?.packAnswers();
  }

  clear(): void {
    this.#unpacked = [];
    this.#due = [];
    this.#nextRoundMs = 0;
  }
}
