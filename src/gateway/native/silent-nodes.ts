/**
 * Finds nodes that hang or are cut off: connected, but without a frame on the bus, where each sends a digest of presence every second. It
 * counts rounds instead of time, so that a pause of this node is not taken for the silence of the others.
 */
import type { Clock, Timer } from '../../base/clock.ts';
import { digestMs } from '../../delivery/presence.ts';
import type { PeerBus } from '../../replication/ports/engine.ts';

/** Whole rounds without a frame. A node that is overloaded seldom pauses for so long. */
const silentRounds = 2;

type Bus = Pick<PeerBus, 'onMessage' | 'peers'>;

export class SilentNodes {
  /** By node: the rounds that have begun since its last frame. */
  readonly #rounds = new Map<number, number>();
  readonly #bus: Bus;
  readonly #unsubscribe: () => void;
  #timer: Timer;

  /** Calls `found` once for each silence. */
  constructor(clock: Clock, bus: Bus, found: (node: number) => void) {
    this.#bus = bus;
    this.#unsubscribe = bus.onMessage((node) => this.#rounds.delete(node));
    const beginRound = (): void => {
      this.#timer = clock.after(digestMs, beginRound, digestMs / 2);
      for (const node of bus.peers()) {
        const begun = this.#rounds.get(node) ?? 0;
        this.#rounds.set(node, begun + 1);
        if (begun === silentRounds) found(node);
      }
    };
    this.#timer = clock.after(digestMs, beginRound, digestMs / 2);
  }

  /** Those that were found, and are still silent and connected. */
  get current(): number[] {
    return this.#bus.peers().filter((node) => (this.#rounds.get(node) ?? 0) > silentRounds);
  }

  stop(): void {
    this.#timer.cancel();
    this.#unsubscribe();
  }
}
