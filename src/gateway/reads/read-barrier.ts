/**
 * Makes reads linearizable: confirms with a majority that this node knows every acknowledged change. A stale read skips this for `staleMs`
 * after the last confirmation, so an isolated node stops answering and a logout takes effect everywhere soon.
 */
import type { Clock } from '../../base/clock.ts';
import type { Engine } from '../../replication/ports/engine.ts';

/** Greatest age of a stale answer. */
export const staleMs = 2_000;

export class ReadBarrier {
  readonly #engine: Pick<Engine<unknown, unknown>, 'barrier'>;
  readonly #clock: Clock;
  /** This node knows every change that was acknowledged before this time. */
  #knownMs = Number.NEGATIVE_INFINITY;

  constructor(engine: Pick<Engine<unknown, unknown>, 'barrier'>, clock: Clock) {
    this.#engine = engine;
    this.#clock = clock;
  }

  /** Rejects with `CodedError` UNAVAILABLE when there is no majority. See `Engine.barrier` for `patienceMs`. */
  async pass(patienceMs?: number): Promise<void> {
    const begunMs = this.#clock.monotonicMs();
    await this.#engine.barrier(patienceMs);
    this.#knownMs = Math.max(this.#knownMs, begunMs);
  }

  async passFor(read: { readonly stale?: boolean }): Promise<void> {
    const isFresh = this.#clock.monotonicMs() - this.#knownMs <= staleMs;
    if (read.stale !== true || !isFresh) await this.pass();
  }
}
