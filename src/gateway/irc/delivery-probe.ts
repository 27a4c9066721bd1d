/**
 * Learns what a client has received, and moves its device's cursor: the answer to `PING :<log index>` proves that all earlier lines
 * arrived. Between two answers, a lease tells the other nodes what was sent.
 */
import type { Timer } from '../../base/clock.ts';
import type { Device } from './device-cursors.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';

/** Until the client has answered once. */
export const firstPingMs = 1_000;
/** After an answer. The flood protection of irssi and ZNC allows a line about every two seconds, and counts PONGs. */
export const pingPauseMs = 5_000;
/** How long a PONG may wait behind such a flood protection. */
export const answerMs = 2_500;
/** A client counts as reading from a PING that it answered until the next answer is overdue. */
export const leaseMs = answerMs + pingPauseMs + answerMs;
/** After a login, clients queue these for each channel, and typed lines wait behind them. PONGs would prolong that. */
const syncCommands: ReadonlySet<string> = new Set(['JOIN', 'MODE', 'WHO', 'WHOIS']);
/** For how long after an answer they postpone the next PING. */
export const postponeMs = 20_000;

export class DeliveryProbe {
  readonly #network: Network;
  readonly #output: Output;
  readonly #device: Device;
  /** Log indexes: handed to the transport, taken by the operating system, answered by the client. */
  #written = 0;
  #sent = 0;
  #confirmed = 0;
  #authored = 0;
  /** The client lacks a message of its own account, which `#authored` must not pass. */
  #lacksOwn = false;
  #answeredMs = Number.NEGATIVE_INFINITY;
  #leaseEndMs = Number.NEGATIVE_INFINITY;
  #ping: { readonly index: number; readonly sentMs: number } | null = null;
  /** Null before the first answer. */
  #nextPingMs: number | null = null;
  #timer: Timer | null = null;
  #onConfirmed: (() => void) | null = null;
  #isClosed = false;

  constructor(network: Network, output: Output, device: Device) {
    this.#network = network;
    this.#output = output;
    this.#device = device;
  }

  /** Everything up to this log index has been written. */
  wrote(index: number): void {
    if (this.#isClosed || index <= this.#written) return;
    this.#written = index;
    this.#output.transport.write('', () => {
      this.#sent = index;
      this.#announce();
    });
    this.#schedule();
  }

  /** Takes the messages of the client's account that follow all that was written, in log order. `isKnown`: the client sent it, and awaits no echo. */
  withheld(index: number, isKnown: boolean): void {
    this.#lacksOwn ||= !isKnown;
    if (this.#lacksOwn) return;
    this.#authored = index;
    this.#storeAuthored();
  }

  /** Takes the parameters of a PONG. Returns whether it was awaited. */
  answered(tokens: readonly string[]): boolean {
    const { clock, devices } = this.#network;
    const ping = this.#ping;
    if (ping === null || !tokens.includes(String(ping.index))) return false;
    this.#ping = null;
    this.#confirmed = ping.index;
    devices.advance(this.#device, ping.index);
    this.#storeAuthored();
    this.#answeredMs = clock.monotonicMs();
    this.#renew(ping.sentMs);
    this.#onConfirmed?.();
    return true;
  }

  /** Takes every command of the client. */
  heard(command: string): void {
    const nowMs = this.#network.clock.monotonicMs();
    if (syncCommands.has(command) && this.#ping === null && nowMs < this.#answeredMs + postponeMs)
      this.#renew(nowMs);
  }

  /** Asks at once. Resolves when the client has confirmed all that was written, or is gone. */
  async confirm(): Promise<void> {
    if (this.#isClosed || this.#written === this.#confirmed) return;
    if (this.#ping?.index !== this.#written) this.#send();
    await new Promise<void>((resolve) => {
      this.#onConfirmed = resolve;
    });
  }

  /** The client may have left lines unread, so only its answers count from now on. */
  close(): void {
    if (this.#hasLease) this.#network.leases.revoke(this.#device);
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#onConfirmed?.();
  }

  #storeAuthored(): void {
    if (this.#authored > 0 && this.#confirmed === this.#written)
      this.#network.devices.advanceAuthored(this.#device, this.#authored);
  }

  get #hasLease(): boolean {
    return !this.#isClosed && this.#network.clock.monotonicMs() < this.#leaseEndMs;
  }

  /** Starts a lease at `aliveMs`, and the pause before the next PING now. */
  #renew(aliveMs: number): void {
    this.#leaseEndMs = aliveMs + leaseMs;
    this.#announce();
    this.#nextPingMs = this.#network.clock.monotonicMs() + pingPauseMs;
    this.#timer?.cancel();
    this.#timer = null;
    this.#schedule();
  }

  #announce(): void {
    if (this.#hasLease) this.#network.leases.announce(this.#device, this.#sent, this.#leaseEndMs);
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
