/** Writes to one WebSocket. Objects written in one turn of the event loop share as few frames as possible. */
import { KIB, limits } from '../../base/limits.ts';
import type { Part } from '../../protocol/compact-frames.ts';
import type { Flushable, FlushQueue } from './flush-queue.ts';
import type { FramePacker, PackedFrames } from './frame-packer.ts';
import type { NativeSocket } from './native-socket.ts';

/** With more unsent bytes than this, the session reads no more requests. */
const highWaterBytes = 256 * KIB;
/** Up to this size, the system call is most of the cost of a write. */
const lightBytes = 2 * KIB;

/** Shared by all connections of the node. */
export interface FrameWriterPorts {
  readonly flushes: FlushQueue;
  readonly packer: FramePacker;
}

export class FrameWriter implements Flushable {
  readonly #socket: NativeSocket;
  readonly #ports: FrameWriterPorts;
  /** Called with the bytes of pushes that were sent. */
  readonly #taken: (bytes: number) => void;
  /** Null while empty: an array that waits for the next message would outlive the young generation. */
  #parts: Part[] | null = null;
  #pushBytes = 0;
  /** Between `pack` and `send`. */
  #packed: PackedFrames | null = null;
  /** Between `send` and `flush`: the bytes of pushes in frames that the kernel has taken at once. */
  #unreportedBytes: number | null = null;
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

  /** A few pushes without TLS. The size of replies and other events is not known. */
  get isLight(): boolean {
    const bytes = this.#pushBytes;
    return !this.#isUrgent && bytes > 0 && bytes <= lightBytes && this.#socket.isDirect === true;
  }

  pack(): void {
    this.#scheduled = false;
    this.#isUrgent = false;
    const parts = this.#parts;
    if (parts === null) return;
    this.#parts = null;
    if (this.isOpen) this.#packed = this.#ports.packer.pack(parts);
    else this.#pushBytes = 0;
  }

  send(): void {
    const frames = this.#packed;
    const pushBytes = this.#pushBytes;
    if (frames === null) return;
    this.#packed = null;
    this.#pushBytes = 0;
    if (this.#sendFrames(frames, (error) => this.#sent(pushBytes, error ?? null))) {
      this.#unreportedBytes = (this.#unreportedBytes ?? 0) + pushBytes;
    } else if (this.#socket.bufferedAmount > highWaterBytes && !this.#paused) {
      this.#paused = true;
      this.#socket.pause();
    }
  }

  flush(): void {
    this.pack();
    this.send();
    const bytes = this.#unreportedBytes;
    this.#unreportedBytes = null;
    if (bytes !== null) this.#sent(bytes, null);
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

  /** True if the kernel has taken all frames. Otherwise `later` is called after the last one. */
  #sendFrames(frames: PackedFrames, later: (error?: Error | null) => void): boolean {
    const socket = this.#socket;
    if (socket.sendWire !== undefined) return socket.sendWire(frames.wire, later);
    const { texts } = frames;
    for (const [at, text] of texts.entries()) socket.send(text, at === texts.length - 1 ? later : undefined);
    return false;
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
