/** How long an answer may take on this client's network. Timeouts are multiples of it where that exceeds their fixed values. */
import { timings } from './timings.ts';

export class NetworkDelay {
  /** The shortest round trip of the connection in use. */
  #roundTripMs = 0;
  #peakMs = 0;
  #peakAtMs = 0;

  /** On a local network, a late pong means that a process was held up. That must not delay the next failover. */
  get isLocal(): boolean {
    return this.#roundTripMs < timings.delay.localMs;
  }

  /** Starts again with each connection, since the client may be on another network. */
  connected(roundTripMs: number): void {
    this.#roundTripMs = roundTripMs;
  }

  /** Corrects the estimate from the handshake, which is too high after an election and on a busy machine. */
  answered(roundTripMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, roundTripMs);
  }

  /** Records a silence after a ping. On a slow network it is long while a large frame arrives, or a lost packet is repeated. */
  observe(silenceMs: number, nowMs: number): void {
    this.#peakMs = Math.min(timings.delay.maxMs, Math.max(silenceMs, this.#recentPeakMs(nowMs)));
    this.#peakAtMs = nowMs;
  }

  expectedMs(nowMs: number): number {
    return Math.min(timings.delay.maxMs, Math.max(2 * this.#roundTripMs, this.#recentPeakMs(nowMs)));
  }

  #recentPeakMs(nowMs: number): number {
    return this.#peakMs / 2 ** ((nowMs - this.#peakAtMs) / timings.delay.halfLifeMs);
  }
}
