/** Implements only the necessary part of the native protocol, to use little CPU time on the measured machine. */
import type { Session } from '../../../src/client/index.ts';
import { timings } from '../../../src/client/timings.ts';
import { until } from '../../../test/harness/until.ts';
import { type LightAddress, LightSocket } from './light-socket.ts';

const acknowledgeMs = 100;
const indexKey = Buffer.from('"index":');
const digitZero = 0x30;
export const deliveryTimeoutMs = 300_000;

export class LightReader {
  readonly #socket: LightSocket;
  #isCaughtUp = false;
  #index = 0;
  #acknowledged = 0;

  private constructor(
    address: LightAddress,
    { id, secret }: Session,
    onMessages: (frame: Buffer) => void,
    settle: (result: LightReader | Error) => void,
  ) {
    this.#socket = new LightSocket(address, {
      opened: () => this.#socket.send(JSON.stringify({ op: 'hello', v: 1, session: id, secret })),
      closed: (reason) => settle(new Error(`A reader was disconnected: ${reason}`)),
      received: (frame) => {
        if (!this.#isCaughtUp) {
          this.#isCaughtUp = frame.includes('caught-up');
          if (this.#isCaughtUp) settle(this);
          return;
        }
        const index = numberAfter(frame, indexKey);
        if (index <= this.#index) return;
        this.#index = index;
        onMessages(frame);
      },
    });
  }

  /** Resolves when it has caught up. `onMessages` gets the later frames that contain messages, and must not keep them. */
  static open(
    address: LightAddress,
    session: Session,
    onMessages: (frame: Buffer) => void,
  ): Promise<LightReader> {
    return new Promise((resolve, reject) => {
      new LightReader(address, session, onMessages, (result) =>
        result instanceof Error ? reject(result) : resolve(result),
      );
    });
  }

  /** Log index of the last message. */
  get index(): number {
    return this.#index;
  }

  get isOpen(): boolean {
    return this.#socket.isOpen;
  }

  acknowledge(): void {
    if (this.#index === this.#acknowledged) return;
    this.#acknowledged = this.#index;
    this.#socket.send(`{"op":"ack","index":${this.#index}}`);
  }

  close(): void {
    this.#socket.close();
  }
}

/** As often as real clients do. Returns a function that closes the readers. */
export function keepAcknowledging(
  readers: readonly LightReader[],
  readersOnNode = readers.length,
): () => void {
  const timer = setInterval(
    () => {
      for (const reader of readers) reader.acknowledge();
    },
    acknowledgeMs + readersOnNode * timings.perConnectionMs.slack,
  );
  return () => {
    clearInterval(timer);
    for (const reader of readers) reader.close();
  };
}

/** Waits until all connected readers have the message with the log index `last`. Returns the number of disconnected ones. */
export async function awaitDelivery(readers: readonly LightReader[], last: number): Promise<number> {
  await until('every reader has the last message', deliveryTimeoutMs, () =>
    readers.every(({ index, isOpen }) => !isOpen || index >= last),
  );
  return readers.filter(({ isOpen }) => !isOpen).length;
}

/** Parses the number after the last `key` in the frame; 0 without one. */
export function numberAfter(frame: Buffer, key: Buffer): number {
  const start = frame.lastIndexOf(key);
  if (start < 0) return 0;
  let number = 0;
  for (let at = start + key.length; at < frame.length; at++) {
    const digit = (frame[at] ?? 0) - digitZero;
    if (digit < 0 || digit > 9) break;
    number = 10 * number + digit;
  }
  return number;
}
