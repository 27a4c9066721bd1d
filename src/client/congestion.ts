/**
 * A connection is congested if its node answers a ping late, or says that it is busy. A crowd then postpones work that can wait, since no
 * fixed rate of such work suits every machine.
 */
import type { Pong } from '../protocol/native.ts';
import { timings } from './timings.ts';

export class CongestionCheck {
  /** True: congested, or the connection closed. */
  readonly result: Promise<boolean>;
  readonly #lateMs: number;
  #resolve: (isCongested: boolean) => void = () => undefined;

  /** Opening the connection took `openingMs`: at least two round trips, for TCP and the WebSocket. So distance does not count as congestion. */
  constructor(pingedMs: number, openingMs: number) {
    this.#lateMs = pingedMs + openingMs / 2 + timings.congestedMs;
    this.result = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  answered(pong: Pong, nowMs: number): void {
    this.#resolve(pong.busy === true || nowMs > this.#lateMs);
  }

  closed(): void {
    this.#resolve(true);
  }
}
