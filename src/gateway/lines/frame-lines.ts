import { isUtf8 } from 'node:buffer';
import type { Clock } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import type { Line } from '../../protocol/lines.ts';
import type { NativeSocket } from '../native/native-socket.ts';
import type { LineReader, LineTransport, Taken } from './line-connection.ts';
import { WriteProgress, type WrittenStream } from './write-progress.ts';

const pollMs = 5;
/** The only subprotocol with binary frames. */
const binaryProtocol = 'binary.ircv3.net';
export const ircProtocols = [binaryProtocol, 'text.ircv3.net'];

interface FrameSocket extends NativeSocket {
  readonly protocol?: string;
  send(frame: string | Uint8Array, taken?: (error?: Error) => void): void;
}

/** Lines over a WebSocket: one frame a line, sent without its end and accepted with or without it. */
export class FrameLines implements LineTransport {
  readonly address: string | null;
  readonly started = '';
  readonly #socket: FrameSocket;
  readonly #clock: Clock;
  readonly #progress: WriteProgress;

  /** `stream` carries the frames of `socket`. */
  constructor(socket: FrameSocket, stream: WrittenStream, clock: Clock, address: string | null) {
    this.#socket = socket;
    this.#progress = new WriteProgress(stream);
    this.#clock = clock;
    this.address = address;
  }

  get lags(): boolean {
    return this.#socket.bufferedAmount > limits.outboxBytes;
  }

  read(reader: LineReader): void {
    this.#socket.on('message', (data, isBinary) => {
      // `ws` has checked the encoding of text frames.
      const isText = !isBinary || (this.#isBinary && Buffer.isBuffer(data) && isUtf8(data));
      reader.receive([lineOf(String(data), isText)]);
    });
    this.#socket.once('close', () => reader.closed());
  }

  write(text: string, taken?: Taken): void {
    if (!this.#isOpen) return;
    const texts = text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/);
    const lines = this.#isBinary ? texts.map((line) => Buffer.from(line)) : texts;
    const last = lines.pop();
    for (const line of lines) this.#socket.send(line);
    const callbacks = taken === undefined ? [] : [taken];
    if (last === undefined) this.#progress.follow(callbacks);
    else this.#socket.send(last, this.#progress.begin(callbacks));
  }

  async drained(): Promise<boolean> {
    while (this.#isOpen && this.lags) await this.#pause();
    return this.#isOpen;
  }

  async flushed(): Promise<void> {
    while (this.#isOpen && this.#socket.bufferedAmount > 0) await this.#pause();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#socket.close(1000, '');
  }

  destroy(): void {
    this.#socket.terminate();
  }

  get #isBinary(): boolean {
    return this.#socket.protocol === binaryProtocol;
  }

  get #isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#clock.after(pollMs, resolve));
  }
}

function lineOf(frame: string, isText: boolean): Line {
  const text = frame.replace(/\r?\n$/, '');
  if (!isText || text.includes('\0')) return { kind: 'bad-encoding', start: '' };
  return Buffer.byteLength(text) > limits.lineBytes
    ? { kind: 'too-long', start: '' }
    : { kind: 'line', text };
}
