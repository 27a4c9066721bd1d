/** Implements only the necessary part of the native protocol, to use little CPU time on the measured machine. */
import { once } from 'node:events';
import { WebSocket } from 'ws';
import type { ServerAddress, Session } from '../../../src/client/index.ts';
import { timings } from '../../../src/client/timings.ts';
import { until } from '../../../test/harness/until.ts';

const acknowledgeMs = 100;
export const deliveryTimeoutMs = 300_000;

export class LightReader {
  readonly #socket: WebSocket;
  #index = 0;
  #acknowledged = 0;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
  }

  /** Resolves when it has caught up. `onMessages` gets the later frames that contain messages. */
  static async open(
    { host, port }: ServerAddress,
    session: Session,
    onMessages: (frame: Buffer) => void,
  ): Promise<LightReader> {
    const socket = new WebSocket(`ws://${host}:${port}/ws`, {
      perMessageDeflate: false,
      skipUTF8Validation: true,
    });
    await once(socket, 'open');
    socket.send(JSON.stringify({ op: 'hello', v: 1, session: session.id, secret: session.secret }));
    await new Promise((resolve, reject) => {
      socket.on('message', (data) => String(data).includes('caught-up') && resolve(null));
      socket.on('error', reject);
      socket.on('close', (_code, reason) => reject(new Error(`A reader was disconnected: ${reason}`)));
    });
    const reader = new LightReader(socket);
    socket.removeAllListeners('message');
    socket.on('message', (frame: Buffer) => {
      const index = numberAfter(frame, '"index":');
      if (index <= reader.#index) return;
      reader.#index = index;
      onMessages(frame);
    });
    return reader;
  }

  /** Log index of the last message. */
  get index(): number {
    return this.#index;
  }

  get isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  acknowledge(): void {
    if (this.#index === this.#acknowledged) return;
    this.#acknowledged = this.#index;
    this.#socket.send(`{"op":"ack","index":${this.#index}}`);
  }

  close(): void {
    this.#socket.terminate();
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
export function numberAfter(frame: Buffer, key: string): number {
  const at = frame.lastIndexOf(key);
  return at < 0 ? 0 : Number.parseInt(frame.toString('latin1', at + key.length, at + key.length + 16), 10);
}
