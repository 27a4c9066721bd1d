/**
 * Learns what a client has received, and moves its device's cursor: the answer to `PING :<log index>` proves that all earlier lines
 * arrived. A failover repeats what is unconfirmed, so PINGs follow messages as closely as the client and the log can bear.
 */
import type { Timer } from '../../base/clock.ts';
import type { Device } from './device-cursors.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';

/** Until the client has answered once. */
export const firstPingMs = 1_000;
/** The pause after an answer grows with the node's connections, which bounds the cursors that it writes each second. */
const pauseMs = { least: 50, perConnection: 2, most: 1_000 };
/** irssi's flood protection sends a typed line only 2.2 to 2.7 s after the previous line, also if that was a PONG. */
export const throttledPauseMs = 3_000;
/** A late answer may have waited in a send queue, such as ZNC's, where PONGs displace what the user types. */
const lateAnswerMs = 900;
export const queuedPauseMs = 10_000;
/** Two late answers within this time prove the queue, and the long pause then stays for as long. */
const queueMemoryMs = 300_000;

export class DeliveryProbe {
  /** The client delays its commands after each PONG. */
  isThrottled = false;
  readonly #network: Network;
  readonly #output: Output;
  readonly #device: Device;
  #written = 0;
  #confirmed = 0;
  #lastLateMs = Number.NEGATIVE_INFINITY;
  #queuedUntilMs = 0;
  #ping: { readonly index: number; readonly sentMs: number } | null = null;
  /** Null before the first answer. */
  #nextPingMs: number | null = null;
  #timer: Timer | null = null;
  #onConfirmed: (() => void) | null = null;

  constructor(network: Network, output: Output, device: Device) {
    this.#network = network;
    this.#output = output;
    this.#device = device;
    network.devices.connections += 1;
  }

  /** Everything up to this log index has been written. */
  wrote(index: number): void {
    this.#written = index;
    this.#schedule();
  }

  /** Takes the parameters of a PONG. Returns whether it was awaited. */
  answered(tokens: readonly string[]): boolean {
    const { clock, devices } = this.#network;
    const ping = this.#ping;
    if (ping === null || !tokens.includes(String(ping.index))) return false;
    this.#ping = null;
    this.#confirmed = ping.index;
    devices.advance(this.#device, ping.index);
    this.#nextPingMs = clock.monotonicMs() + this.#pauseAfter(clock.monotonicMs() - ping.sentMs);
    this.#onConfirmed?.();
    this.#schedule();
    return true;
  }

  /** Asks at once. Resolves when the client has confirmed all that was written, or is gone. */
  async confirm(): Promise<void> {
    if (this.#written === this.#confirmed) return;
    this.#send();
    await new Promise<void>((resolve) => {
      this.#onConfirmed = resolve;
    });
  }

  close(): void {
    this.#network.devices.connections -= 1;
    this.#timer?.cancel();
    this.#onConfirmed?.();
  }

  #pauseAfter(answerMs: number): number {
    const nowMs = this.#network.clock.monotonicMs();
    const isLate = answerMs > lateAnswerMs;
    if (isLate && nowMs - this.#lastLateMs < queueMemoryMs) this.#queuedUntilMs = nowMs + queueMemoryMs;
    if (isLate) this.#lastLateMs = nowMs;
    if (isLate || nowMs < this.#queuedUntilMs) return queuedPauseMs;
    if (this.isThrottled) return throttledPauseMs;
    const sharedMs = pauseMs.perConnection * this.#network.devices.connections;
    return Math.min(Math.max(pauseMs.least, sharedMs), pauseMs.most);
  }

  #schedule(): void {
    if (this.#ping !== null || this.#timer !== null || this.#written === this.#confirmed) return;
    const { clock } = this.#network;
    const waitMs = this.#nextPingMs === null ? firstPingMs : this.#nextPingMs - clock.monotonicMs();
    if (waitMs <= 0) this.#send();
    else this.#timer = clock.after(waitMs, () => this.#send());
  }

  #send(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#ping = { index: this.#written, sentMs: this.#network.clock.monotonicMs() };
    this.#output.push({ command: 'PING', text: String(this.#written) });
  }
}
