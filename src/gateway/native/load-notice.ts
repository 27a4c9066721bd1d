import type { NativeEvent } from '../../protocol/native.ts';

/** With fewer connections, a node serves all its clients in time even if they reconnect at once. */
export const crowdConnections = 32;

/** Decides when a client is told how many connections its node has: from a crowd on, whenever they have doubled or halved. */
export class LoadNotice {
  #announced = 0;

  next(connections: number): NativeEvent | null {
    const hasGrown = connections >= Math.max(crowdConnections, 2 * this.#announced);
    if (!hasGrown && connections >= this.#announced / 2) return null;
    this.#announced = connections < crowdConnections ? 0 : connections;
    return { ev: 'load', connections: this.#announced };
  }
}
