/** How long an answer may take on this client's network. Timeouts are multiples of it where that exceeds their fixed values. */
import { timings } from './timings.ts';

/** The longest of some delays, each of which counts less as it ages. */
class FadingPeak {
  #ms = 0;
  #atMs = 0;

  add(delayMs: number, nowMs: number): void {
    this.#ms = Math.min(timings.delay.maxMs, Math.max(delayMs, this.at(nowMs)));
    this.#atMs = nowMs;
  }

  at(nowMs: number): number {
    return this.#ms / 2 ** ((nowMs - this.#atMs) / timings.delay.halfLifeMs);
  }

  clear(): void {
    this.#ms = 0;
  }
}

export class NetworkDelay {
  /** The shortest round trip of the connection in use. */
  #roundTripMs = 0;
  readonly #endedSilence = new FadingPeak();
  readonly #abandonedSilence = new FadingPeak();

  /** Starts again with each connection, since the client may be on another network. */
  connected(roundTripMs: number): void {
    this.#roundTripMs = roundTripMs;
    if (this.#isLocal) this.#endedSilence.clear();
  }

  /** Corrects the estimate from the handshake, which is too high after an election and on a busy machine. */
  answered(roundTripMs: number): void {
    if (roundTripMs < this.#roundTripMs) this.connected(roundTripMs);
  }

  /** A frame came this long after a ping. On a slow network that is long while a large frame arrives, or a lost packet is repeated. */
  silenceEnded(silenceMs: number, nowMs: number): void {
    if (!this.#isLocal) this.#endedSilence.add(silenceMs, nowMs);
  }

  /** The client left a connection this long after a ping. */
  abandoned(silenceMs: number, nowMs: number): void {
    this.#abandonedSilence.add(silenceMs, nowMs);
  }

  expectedMs(nowMs: number): number {
    const silenceMs = Math.max(this.#endedSilence.at(nowMs), this.#abandonedSilence.at(nowMs));
    return Math.min(timings.delay.maxMs, Math.max(2 * this.#roundTripMs, silenceMs));
  }

  /**
   * On a local network, a late pong means that a process was held up. That must not delay the next failover, even if the network still
   * seemed distant at the time.
   */
  get #isLocal(): boolean {
    return this.#roundTripMs < timings.delay.localMs;
  }
}
