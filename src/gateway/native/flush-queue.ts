/** A few milliseconds of writes over TLS. */
export const flushesPerTurn = 64;

export interface Flushable {
  flush(): void;
}

/**
 * Flushes the connections of a node, a few in each turn of the event loop, so that heartbeats and replies do not wait behind thousands of
 * writes. A node that falls behind catches up, since a connection that waits gets all its events in one write.
 */
export class FlushQueue {
  readonly #turn: (action: () => void) => void;
  readonly #urgent: Flushable[] = [];
  readonly #waiting: Flushable[] = [];
  #isScheduled = false;

  /** `turn` runs the action after the events that are ready now. */
  constructor(turn: (action: () => void) => void) {
    this.#turn = turn;
  }

  add(connection: Flushable, isUrgent: boolean): void {
    (isUrgent ? this.#urgent : this.#waiting).push(connection);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#turn(() => this.#run());
  }

  #run(): void {
    this.#isScheduled = false;
    for (const connection of this.#urgent.splice(0, flushesPerTurn)) connection.flush();
    for (const connection of this.#waiting.splice(0, flushesPerTurn)) connection.flush();
    if (this.#urgent.length + this.#waiting.length > 0) this.#schedule();
  }
}
