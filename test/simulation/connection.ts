/**
 * A connection between a client and a node. The node's end behaves like a socket of the package `ws`, the client's end like its dialer's.
 */
import type { Socket, SocketListener } from '../../src/client/ports.ts';
import type { NativeSocket } from '../../src/gateway/native/native-socket.ts';
import type { Host } from './host.ts';

const OPEN = 1;
const CLOSED = 3;
const settled = Promise.resolve();
/** A larger frame stays in the node's buffer until it has arrived. `--small-bounds` sets it to 0. */
const kernelBufferBytes = Number.POSITIVE_INFINITY;

/** Properties of the network path; faults change them while connections are open. */
export interface ClientPath {
  /** Nothing arrives and no side notices. Frames are held, because TCP retransmits them. */
  silent: boolean;
  leastMs: number;
  spreadMs: number;
}

export interface ConnectionOptions {
  readonly client: Host;
  readonly node: Host;
  readonly path: ClientPath;
  readonly delayMs: () => number;
  readonly listener: SocketListener;
  readonly onEnd: (connection: Connection) => void;
}

export class Connection {
  readonly node: Host;
  readonly path: ClientPath;
  readonly nodeEnd: NodeEnd;
  readonly clientEnd: Socket;
  readonly #options: ConnectionOptions;
  /** Arrival time of the newest frame in each direction. */
  readonly #arrivesMs = { client: 0, node: 0 };
  #held: (readonly [side: 'client' | 'node', action: () => void])[] = [];
  #isEnded = false;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.node = options.node;
    this.path = options.path;
    this.nodeEnd = new NodeEnd(this);
    this.clientEnd = {
      send: (text) => this.#toNode(text),
      close: () => this.#closedByClient(),
    };
  }

  toClient(text: string): void {
    this.#arrive('client', () => {
      if (!this.#isEnded) this.#options.listener.received(text);
    });
  }

  /** Runs the action on the node when the frames sent so far have arrived. */
  afterArrival(action: () => void): void {
    this.#arrive('client', () => this.#arrive('node', action));
  }

  /** The node closes the connection; frames sent before still arrive. */
  closedByNode(reason: string): void {
    this.#arrive('client', () => {
      if (this.#isEnded) return;
      this.#end();
      this.#options.listener.closed(reason);
      this.#arrive('node', () => this.nodeEnd.closed());
    });
  }

  /** The path works again: delivers held frames. */
  release(): void {
    for (const [side, action] of this.#held.splice(0)) this.#arrive(side, action);
  }

  /** The node's process has ended; the client is notified. */
  endNode(): void {
    if (this.#isEnded) return;
    this.#arrive('client', () => {
      if (this.#isEnded) return;
      this.#end();
      this.#options.listener.closed('connection reset');
    });
  }

  #toNode(text: string): void {
    if (this.#isEnded) return;
    this.#arrive('node', () => this.nodeEnd.receive(Buffer.from(text)));
  }

  #closedByClient(): void {
    if (this.#isEnded) return;
    this.#end();
    this.#arrive('node', () => this.nodeEnd.closed());
  }

  #end(): void {
    this.#isEnded = true;
    this.#options.onEnd(this);
  }

  #arrive(side: 'client' | 'node', action: () => void): void {
    const { delayMs, client, node } = this.#options;
    if (this.path.silent) {
      this.#held.push([side, action]);
      return;
    }
    const host = side === 'client' ? client : node;
    const { world } = host;
    const atMs = Math.max(world.nowMs + delayMs(), this.#arrivesMs[side]);
    this.#arrivesMs[side] = atMs;
    world.after(atMs - world.nowMs, 'socket', host, action);
  }
}

class NodeEnd implements NativeSocket {
  readonly OPEN = OPEN;
  readonly wantsFaults = true;
  readyState = OPEN;
  bufferedAmount = 0;
  readonly #connection: Connection;
  #onMessage: (data: unknown, isBinary: boolean) => void = () => undefined;
  readonly #onClose: (() => void)[] = [];
  #paused = false;
  #unread: Buffer[] = [];

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  send(frame: string, taken?: (error?: Error) => void): void {
    if (this.readyState === OPEN) this.#connection.toClient(frame);
    if (frame.length > kernelBufferBytes) {
      this.bufferedAmount += frame.length;
      this.#connection.afterArrival(() => {
        this.bufferedAmount -= frame.length;
        taken?.();
      });
    } else if (taken !== undefined) void settled.then(() => taken());
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    while (!this.#paused) {
      const data = this.#unread.shift();
      if (data === undefined) return;
      this.#onMessage(data, false);
    }
  }

  close(_code: number, reason: string): void {
    if (this.readyState === OPEN) this.#connection.closedByNode(reason);
    this.readyState = CLOSED;
  }

  terminate(): void {
    if (this.readyState === OPEN) this.#connection.closedByNode('connection reset');
    this.readyState = CLOSED;
    this.closed();
  }

  on(_event: 'message', listener: (data: unknown, isBinary: boolean) => void): void {
    this.#onMessage = listener;
  }

  once(_event: 'close', listener: () => void): void {
    this.#onClose.push(listener);
  }

  receive(data: Buffer): void {
    if (this.readyState !== OPEN) return;
    if (this.#paused) this.#unread.push(data);
    else this.#onMessage(data, false);
  }

  closed(): void {
    this.readyState = CLOSED;
    for (const listener of this.#onClose.splice(0)) listener();
  }
}
