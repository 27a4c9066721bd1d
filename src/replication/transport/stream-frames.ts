import { CodedError } from '../../base/errors.ts';
import { MIB } from '../../base/limits.ts';
import type { PeerIdentity } from '../ports/peer-transport.ts';
import type { SecureConnection } from './secure-connection.ts';

/** Maximum size of the receive buffer. */
const maxBufferedBytes = 1 * MIB;
/** A stream fails if no frame arrives in this time. Longer than any answer takes to begin. */
const silenceMs = 15_000;
/** A stream also fails if the other node takes nothing in this time. Longer, since the kernel accepts data in large steps. */
const stalledMs = 60_000;

/** Runs the action after the delay. Returns a function that cancels it. */
export type Later = (delayMs: number, action: () => void) => () => void;

/** A frame of a stream between two nodes. `failed`: the sender could not complete the stream. */
export type StreamFrame =
  | { readonly kind: 'data'; readonly chunk: Uint8Array }
  | { readonly kind: 'end'; readonly staysOpen: boolean }
  | { readonly kind: 'failed' };

const DATA = 0;
const END = 1;
const FAILED = 2;

export function encodeStreamFrame(frame: StreamFrame): Uint8Array {
  if (frame.kind === 'failed') return Uint8Array.of(FAILED);
  // Nodes of earlier versions neither send nor read the second byte.
  if (frame.kind === 'end') return Uint8Array.of(END, Number(frame.staysOpen));
  const bytes = new Uint8Array(1 + frame.chunk.length);
  bytes[0] = DATA;
  bytes.set(frame.chunk, 1);
  return bytes;
}

/** Decodes unknown frames as a failure. */
function decodeStreamFrame(bytes: Uint8Array): StreamFrame {
  if (bytes[0] === DATA) return { kind: 'data', chunk: bytes.subarray(1) };
  return bytes[0] === END ? { kind: 'end', staysOpen: bytes[1] === 1 } : { kind: 'failed' };
}

type Connection = Pick<SecureConnection, 'open' | 'send' | 'pause' | 'resume' | 'destroy'>;

/** A connection that carries one stream after another, with back-pressure. */
export class StreamChannel {
  readonly #connection: Connection;
  readonly #later: Later;
  readonly #queue: StreamFrame[] = [];
  #queuedBytes = 0;
  #staysOpen = false;
  #wake: () => void = () => undefined;

  constructor(connection: Connection, later: Later) {
    this.#connection = connection;
    this.#later = later;
    connection.open(
      (bytes) => this.#push(decodeStreamFrame(bytes)),
      () => this.#push({ kind: 'failed' }),
    );
  }

  /** The last answer was read to its end, and the other node waits for another request. */
  get isReusable(): boolean {
    return this.#staysOpen && this.#queue.length === 0;
  }

  /** Sends at once. The answer rejects if it is incomplete, and calls `onDone` however it ends. */
  request(request: Uint8Array, onDone: () => void): AsyncGenerator<Uint8Array> {
    this.#staysOpen = false;
    this.#connection.send(encodeStreamFrame({ kind: 'data', chunk: request }));
    return this.#answer(onDone);
  }

  /** `failed` also stands for the end of the connection, and for a long silence. */
  async next(): Promise<StreamFrame> {
    if (this.#queue.length === 0) {
      const cancel = this.#later(silenceMs, () => this.#wake());
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      cancel();
    }
    const frame = this.#queue.shift() ?? { kind: 'failed' };
    if (frame.kind === 'data') this.#queuedBytes -= frame.chunk.length;
    if (this.#queuedBytes <= maxBufferedBytes / 2) this.#connection.resume();
    return frame;
  }

  close(): void {
    this.#connection.destroy();
  }

  async *#answer(onDone: () => void): AsyncGenerator<Uint8Array> {
    try {
      let frame = await this.next();
      for (; frame.kind === 'data'; frame = await this.next()) yield frame.chunk;
      if (frame.kind === 'failed') throw new CodedError('UNAVAILABLE', 'the stream ended early');
      this.#staysOpen = frame.staysOpen;
    } finally {
      onDone();
    }
  }

  #push(frame: StreamFrame): void {
    if (frame.kind === 'data') this.#queuedBytes += frame.chunk.length;
    this.#queue.push(frame);
    if (this.#queuedBytes > maxBufferedBytes) this.#connection.pause();
    this.#wake();
  }
}

export type StreamHandler = (from: PeerIdentity, request: Uint8Array) => AsyncIterable<Uint8Array>;

/** Answers requests until the connection ends or is silent. Reports a failure to the other node, then rejects. */
export async function serveStreams(
  connection: Connection & Pick<SecureConnection, 'drained' | 'closed' | 'end'>,
  from: PeerIdentity,
  handler: StreamHandler | null,
  later: Later,
): Promise<void> {
  const channel = new StreamChannel(connection, later);
  try {
    for (let request = await channel.next(); request.kind === 'data'; request = await channel.next()) {
      if (handler === null) throw new CodedError('UNAVAILABLE', 'this node serves no streams yet');
      for await (const chunk of handler(from, request.chunk)) {
        connection.send(encodeStreamFrame({ kind: 'data', chunk }));
        const cancel = later(stalledMs, () => connection.destroy());
        await connection.drained();
        cancel();
        if (connection.closed) return;
      }
      connection.send(encodeStreamFrame({ kind: 'end', staysOpen: true }));
    }
  } catch (error) {
    if (!connection.closed) connection.send(encodeStreamFrame({ kind: 'failed' }));
    throw error;
  } finally {
    connection.end();
  }
}
