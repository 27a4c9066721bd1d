import type { Socket } from 'node:net';
import { limits } from '../../base/limits.ts';
import { LineSplitter } from '../../protocol/lines.ts';
import { FlushQueue } from '../native/flush-queue.ts';
import type { LineReader, LineTransport, Taken } from './line-connection.ts';
import { WriteProgress } from './write-progress.ts';

interface Batch {
  readonly parts: string[];
  readonly taken: Taken[];
}

/** A chunk may hold tens of thousands of lines. It is split in slices, and only until the reader pauses. */
const sliceBytes = 1_024;

/** For all ports, since they share the event loop. */
const flushes = new FlushQueue(setImmediate);

/** Lines over TCP. What is written until the connection's turn, or until `drained` or `end`, leaves in one write. */
export class SocketLines implements LineTransport {
  readonly address: string | null;
  readonly #socket: Socket;
  readonly #splitter = new LineSplitter();
  #batch: Batch = { parts: [], taken: [] };
  #scheduled = false;
  readonly #progress: WriteProgress;
  #drained: (() => void)[] = [];
  readonly #onClose = new Set<() => void>();

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#progress = new WriteProgress(socket);
    this.address = socket.remoteAddress ?? null;
    socket.on('drain', () => this.#resolveDrained());
    socket.on('close', () => {
      this.#resolveDrained();
      callAll([...this.#onClose]);
      this.#onClose.clear();
    });
  }

  get started(): string {
    return this.#splitter.started;
  }

  get awaitsFlush(): boolean {
    return this.#batch.taken.length > 0;
  }

  get lags(): boolean {
    return this.#socket.writableLength > limits.outboxBytes;
  }

  read(reader: LineReader): void {
    this.#socket.once('close', () => reader.closed());
    this.#socket.on('data', (chunk: Buffer) => {
      if (this.#socket.writableEnded) return;
      let from = 0;
      do {
        reader.receive(this.#splitter.push(chunk.subarray(from, from + sliceBytes)));
        from += sliceBytes;
      } while (from < chunk.length && !this.#socket.isPaused());
      if (from < chunk.length) this.#socket.unshift(chunk.subarray(from));
    });
    this.#socket.on('end', () => reader.ended());
  }

  write(text: string, taken?: Taken): void {
    if (!this.#isOpen) return;
    if (text !== '') this.#batch.parts.push(text);
    if (taken !== undefined) this.#batch.taken.push(taken);
    if (this.#scheduled) return;
    this.#scheduled = true;
    flushes.add(this, false);
  }

  /** Called by `flushes` when it is this connection's turn. */
  flush(): void {
    this.#scheduled = false;
    this.#send();
  }

  async drained(): Promise<boolean> {
    this.#send();
    if (this.#socket.writableNeedDrain) await new Promise<void>((resolve) => this.#drained.push(resolve));
    return !this.#socket.destroyed;
  }

  async flushed(): Promise<void> {
    if (!this.#isOpen) return;
    await new Promise<void>((resolve) => {
      this.#onClose.add(resolve);
      this.write('', () => {
        this.#onClose.delete(resolve);
        resolve();
      });
    });
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#send();
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  get #isOpen(): boolean {
    return !this.#socket.destroyed && !this.#socket.writableEnded;
  }

  #send(): void {
    const { parts, taken } = this.#batch;
    if (parts.length === 0 && taken.length === 0) return;
    this.#batch = { parts: [], taken: [] };
    if (!this.#isOpen) return;
    if (parts.length === 0) this.#progress.follow(taken);
    else this.#socket.write(parts.join(''), this.#progress.begin(taken));
  }

  #resolveDrained(): void {
    const drained = this.#drained;
    this.#drained = [];
    callAll(drained);
  }
}

function callAll(callbacks: readonly (() => void)[]): void {
  for (const callback of callbacks) callback();
}
