/** A few milliseconds of writes over TLS. */
export const flushesPerTurn = 64;
/** So many light flushes count as one. */
export const lightFlushes = 4;

/** `pack` and `send` do the first steps of `flush` ahead of it, and call nothing outside their connection. */
export interface Flushable {
  readonly isLight?: boolean;
  pack?(): void;
  send?(): void;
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
    flushFirst(this.#urgent);
    flushFirst(this.#waiting);
    if (this.#urgent.length + this.#waiting.length > 0) this.#schedule();
  }
}

/** Makes the system calls back to back: other work between them slows both, and lets readers on this machine sleep after each write. */
function flushFirst(queue: Flushable[]): void {
  if (queue.length === 0) return;
  let count = 0;
  for (let left = flushesPerTurn; left > 0 && count < queue.length; count++)
    left -= queue[count]?.isLight === true ? 1 / lightFlushes : 1;
  const connections = queue.splice(0, count);
  for (const connection of connections) connection.pack?.();
  for (const connection of connections) connection.send?.();
  for (const connection of connections) connection.flush();
}
