import type { Clock, Timer } from '../../base/clock.ts';

export const silenceCheckMs = 60_000;

export interface ProbedSocket {
  /** Including control frames. */
  readonly bytesRead: number;
  ping(): void;
}

/**
 * Finds a client that has vanished, such as a laptop that went to sleep. TCP's keepalive misses it while events are unacknowledged, and
 * behind a proxy. Browsers answer a WebSocket ping even for a page whose timers they have stopped.
 */
export class SilenceWatch implements Timer {
  readonly #clock: Clock;
  readonly #socket: ProbedSocket;
  readonly #vanished: () => void;
  #timer: Timer;

  constructor(clock: Clock, socket: ProbedSocket, vanished: () => void) {
    this.#clock = clock;
    this.#socket = socket;
    this.#vanished = vanished;
    this.#timer = this.#planCheck(false);
  }

  cancel(): void {
    this.#timer.cancel();
  }

  #planCheck(hasPinged: boolean): Timer {
    const before = this.#socket.bytesRead;
    return this.#clock.after(silenceCheckMs, () => {
      const isSilent = this.#socket.bytesRead === before;
      if (isSilent && hasPinged) return this.#vanished();
      this.#timer = this.#planCheck(isSilent);
      if (isSilent) this.#socket.ping();
    });
  }
}
