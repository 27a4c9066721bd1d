/**
 * A `WebSocket` of the package `ws` that can also send encoded frames, which many connections share. Both keep one order: without
 * compression, `ws` writes each frame to its stream before `send` returns.
 */
import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import { DirectWriter } from '../../base/direct-writer.ts';
import { reuseFragments } from '../../base/ws-fragments.ts';
import type { NativeSocket } from './native-socket.ts';
import type { ProbedSocket } from './silence-watch.ts';

export class WireSocket implements NativeSocket {
  readonly wantsFaults: boolean;
  readonly #socket: WebSocket;
  readonly #stream: Socket;
  readonly #writer: DirectWriter;

  constructor(socket: WebSocket, stream: Socket, wantsFaults = false) {
    this.wantsFaults = wantsFaults;
    this.#socket = socket;
    this.#stream = stream;
    this.#writer = new DirectWriter(stream);
    reuseFragments(socket);
  }

  get readyState(): number {
    return this.#socket.readyState;
  }

  get OPEN(): number {
    return this.#socket.OPEN;
  }

  get bufferedAmount(): number {
    return this.#socket.bufferedAmount;
  }

  get isDirect(): boolean {
    return this.#writer.isDirect;
  }

  get probed(): ProbedSocket {
    return this;
  }

  get bytesRead(): number {
    return this.#stream.bytesRead;
  }

  ping(): void {
    this.#socket.ping();
  }

  send(frame: string, taken?: (error?: Error) => void): void {
    this.#socket.send(frame, taken);
  }

  sendWire(frames: Uint8Array, later: (error?: Error | null) => void): boolean {
    return this.#writer.write(frames, later);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  close(code: number, reason: string): void {
    this.#socket.close(code, reason);
  }

  terminate(): void {
    this.#socket.terminate();
  }

  on(event: 'message', listener: (data: unknown, isBinary: boolean) => void): unknown {
    return this.#socket.on(event, listener);
  }

  /** A socket closes once. The wrappers of `once` would stay in memory for as long as the connection. */
  once(event: 'close', listener: () => void): unknown {
    return this.#socket.on(event, listener);
  }
}
