import { writeSync } from 'node:fs';
import { Socket } from 'node:net';

/**
 * Writes to a connected socket. If it is plain TCP and its stream has nothing queued, the bytes go straight to its descriptor, which saves
 * a request object and a deferred callback. The stream takes what the kernel does not, so order, backpressure and errors are the stream's.
 * Direct writes do not count in `bytesWritten`, nor as activity for `setTimeout`.
 */
export class DirectWriter {
  readonly #socket: Socket;
  /** Valid only while the socket is writable: afterwards the number may belong to another file. */
  readonly #descriptor: number | null;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#descriptor = descriptorOf(socket);
  }

  get isDirect(): boolean {
    return this.#descriptor !== null;
  }

  /** True if the kernel has taken all bytes. Otherwise `later` is called when it has, or with an error. */
  write(bytes: Uint8Array, later?: (error?: Error | null) => void): boolean {
    const written = this.#tryWrite(bytes);
    if (written === bytes.length) return true;
    this.#socket.write(written === 0 ? bytes : bytes.subarray(written), later);
    return false;
  }

  #tryWrite(bytes: Uint8Array): number {
    const socket = this.#socket;
    if (this.#descriptor === null || !socket.writable || socket.writableLength > 0) return 0;
    try {
      return writeSync(this.#descriptor, bytes);
    } catch {
      // The stream meets the same condition: it waits for a full buffer, and reports a broken connection.
      return 0;
    }
  }
}

/** Null for subclasses: a direct write to a `TLSSocket` would bypass encryption. `_handle` is private, and has no descriptor on Windows. */
function descriptorOf(socket: Socket): number | null {
  if (Object.getPrototypeOf(socket) !== Socket.prototype) return null;
  const descriptor: unknown = Reflect.get(socket, '_handle')?.fd;
  return typeof descriptor === 'number' && descriptor >= 0 ? descriptor : null;
}
