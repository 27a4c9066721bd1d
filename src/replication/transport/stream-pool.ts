/** Keeps the connection of a finished stream for the next one. A new one costs several round trips for handshakes and slow start. */
import type { Later, StreamChannel } from './stream-frames.ts';

/** Well below the silence after which the other node closes the connection. */
const idleMs = 5_000;
const maxIdlePerNode = 4;

interface Idle {
  readonly node: number;
  readonly channel: StreamChannel;
  readonly cancel: () => void;
}

export class StreamPool {
  readonly #later: Later;
  readonly #idle = new Set<Idle>();

  constructor(later: Later) {
    this.#later = later;
  }

  /** The one that was used last, whose congestion window is the largest. */
  take(node: number): StreamChannel | null {
    const idle = this.#idleOf(node).findLast(({ channel }) => channel.isReusable);
    return idle === undefined ? null : this.#remove(idle);
  }

  /** Keeps or closes the channel. */
  release(node: number, channel: StreamChannel): void {
    if (!channel.isReusable || this.#idleOf(node).length >= maxIdlePerNode) {
      channel.close();
      return;
    }
    const idle: Idle = { node, channel, cancel: this.#later(idleMs, () => this.#remove(idle).close()) };
    this.#idle.add(idle);
  }

  close(node: number): void {
    for (const idle of this.#idleOf(node)) this.#remove(idle).close();
  }

  #idleOf(node: number): Idle[] {
    return [...this.#idle].filter((idle) => idle.node === node);
  }

  #remove(idle: Idle): StreamChannel {
    this.#idle.delete(idle);
    idle.cancel();
    return idle.channel;
  }
}
