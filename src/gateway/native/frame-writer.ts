/** Writes to one WebSocket. Objects written in one turn of the event loop share as few frames as possible. */
import { KIB, limits } from '../../base/limits.ts';
import type { Part } from '../../protocol/compact-frames.ts';
import type { FlushQueue } from './flush-queue.ts';
import type { FramePacker, PackedFrames } from './frame-packer.ts';
import type { NativeSocket } from './native-socket.ts';

/** With more unsent bytes than this, the session reads no more requests. */
const highWaterBytes = 256 * KIB;

/** Shared by all connections of the node. */
export interface FrameWriterPorts {
  readonly flushes: FlushQueue;
  readonly packer: FramePacker;
}

export class FrameWriter {
  readonly #socket: NativeSocket;
  readonly #ports: FrameWriterPorts;
  /** Called with the bytes of pushes that were sent. */
  readonly #taken: (bytes: number) => void;
  /** Null while empty: an array that waits for the next message would outlive the young generation. */
  #parts: Part[] | null = null;
  #pushBytes = 0;
  #scheduled = false;
  #isUrgent = false;
  #paused = false;
  readonly #waiting: (() => void)[] = [];

  constructor(socket: NativeSocket, ports: FrameWriterPorts, taken: (bytes: number) => void) {
    this.#socket = socket;
    this.#ports = ports;
    this.#taken = taken;
    socket.once('close', () => this.#wake());
  }

  /** `pushBytes` are reported to `taken` once sent. */
  write(part: Part, pushBytes = 0): void {
    this.#add(part);
    this.#pushBytes += pushBytes;
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#ports.flushes.add(this, false);
  }

  /** Writes a reply. The connection is flushed before those that have only events. */
  answer(part: Part): void {
    this.#add(part);
    if (this.#isUrgent) return;
    this.#isUrgent = true;
    this.#scheduled = true;
    this.#ports.flushes.add(this, true);
  }

  #add(part: Part): void {
    if (this.#parts === null) this.#parts = [part];
    else this.#parts.push(part);
  }

  flush(): void {
    this.#scheduled = false;
    this.#isUrgent = false;
    const parts = this.#parts;
    const pushBytes = this.#pushBytes;
    if (parts === null) return;
    this.#parts = null;
    this.#pushBytes = 0;
    if (!this.isOpen) return;
    this.#send(this.#ports.packer.pack(parts), (error) => this.#sent(pushBytes, error ?? null));
    if (this.#socket.bufferedAmount > highWaterBytes && !this.#paused) {
      this.#paused = true;
      this.#socket.pause();
    }
  }

  get isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  get awaitsFlush(): boolean {
    return this.#pushBytes > 0;
  }

  get lags(): boolean {
    return this.#socket.bufferedAmount > limits.outboxBytes;
  }

  /** Resolves with true when the connection accepts more, with false when it closed. */
  async drained(): Promise<boolean> {
    this.flush();
    while (this.isOpen && this.#socket.bufferedAmount > highWaterBytes) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    return this.isOpen;
  }

  /** Calls `taken` after the last frame, and so after all. */
  #send(frames: PackedFrames, taken: (error?: Error | null) => void): void {
    const socket = this.#socket;
    const { texts } = frames;
    if (socket.sendWire !== undefined) socket.sendWire(frames.wire, taken);
    else
      for (const [at, text] of texts.entries())
        socket.send(text, at === texts.length - 1 ? taken : undefined);
  }

  #sent(pushBytes: number, error: Error | null): void {
    if (error !== null) return;
    this.#taken(pushBytes);
    if (this.#socket.bufferedAmount > highWaterBytes) return;
    if (this.#paused) {
      this.#paused = false;
      this.#socket.resume();
    }
    this.#wake();
  }

  #wake(): void {
    while (this.#waiting.length > 0) this.#waiting.shift()?.();
  }
}
