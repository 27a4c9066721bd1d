/**
 * Limits connections of the HTTP port, in all and for each address. A WebSocket leaves these counts for those of `address-limits.ts`.
 * Excess connections are closed unread. Above half of a limit, connections end after their answer, so that idle ones do not fill it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';
import { networkOf } from '../connections/address-limits.ts';
import type { Counters } from '../connections/counters.ts';
import type { Refusals } from '../connections/refusals.ts';
import type { TrustedProxies } from '../connections/trusted-proxies.ts';

export interface HttpConnectionBounds {
  readonly total: number;
  /** 0 for no limit. */
  readonly perAddress: number;
}

export interface HttpGuards {
  readonly counters: Pick<Counters, 'connectionsRefused'>;
  readonly proxies: TrustedProxies;
  readonly refusals: Pick<Refusals, 'note'> | null;
}

export class HttpConnections {
  readonly #bounds: HttpConnectionBounds;
  readonly #guards: HttpGuards;
  /** With their listeners for `close`. */
  readonly #sockets = new Map<Socket, () => void>();
  /** By the connection, or by the answer to a request that came through a proxy. */
  readonly #addresses = new Map<object, string>();
  readonly #counts = new Map<string, number>();
  #isOver = false;

  constructor(
    server: Server,
    /** Handshakes of TLS have a limit of their own. */
    event: 'connection' | 'secureConnection',
    bounds: HttpConnectionBounds,
    guards: HttpGuards,
  ) {
    this.#bounds = bounds;
    this.#guards = guards;
    server.on(event, (socket: Socket) => this.#open(socket));
    server.prependListener('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
      if (this.#isHalfFull(socket)) response.shouldKeepAlive = false;
    });
  }

  /** Counts a request through a trusted proxy as a connection of its client. False: the client has too many. */
  enter(client: string, response: ServerResponse): boolean {
    if (!this.#count(response, client)) return false;
    response.once('close', () => this.#uncount(response));
    return true;
  }

  /**
   * To be called when a connection becomes a WebSocket. Not an `upgrade` listener: Node.js leaves the socket open when no listener answers.
   */
  leave(socket: Socket): void {
    const onClose = this.#sockets.get(socket);
    if (onClose !== undefined) socket.off('close', onClose);
    this.#sockets.delete(socket);
    this.#uncount(socket);
  }

  /**
   * Closes all connections, and later ones at once. `server.close()` would wait forever for a refused upgrade, which Node.js no longer
   * tracks.
   */
  end(): void {
    this.#isOver = true;
    for (const socket of [...this.#sockets.keys()]) socket.destroy();
  }

  #open(socket: Socket): void {
    // The event comes again when a connection continues after a refused upgrade.
    if (this.#sockets.has(socket)) return;
    const { counters, proxies } = this.#guards;
    const address = socket.remoteAddress;
    // A connection that is already reset has no address, but its requests could still be read.
    const isGone = this.#isOver || address === undefined;
    const isFull = this.#sockets.size >= this.#bounds.total;
    if (isFull) counters.connectionsRefused += 1;
    if (isGone || isFull || !(proxies.trusts(address) || this.#count(socket, address))) {
      socket.destroy();
      return;
    }
    const onClose = (): void => this.leave(socket);
    this.#sockets.set(socket, onClose);
    socket.on('close', onClose);
  }

  #isHalfFull(socket: Socket): boolean {
    const { total, perAddress } = this.#bounds;
    const key = this.#addresses.get(socket);
    const own = key === undefined || perAddress === 0 ? 0 : (this.#counts.get(key) ?? 0);
    return 2 * own > perAddress || 2 * this.#sockets.size > total;
  }

  #count(holder: object, address: string): boolean {
    const { counters, refusals } = this.#guards;
    const { perAddress } = this.#bounds;
    const key = networkOf(address);
    const own = this.#counts.get(key) ?? 0;
    if (perAddress > 0 && own >= perAddress) {
      counters.connectionsRefused += 1;
      refusals?.note('httpConnectionsPerAddress', address);
      return false;
    }
    this.#addresses.set(holder, key);
    this.#counts.set(key, own + 1);
    return true;
  }

  #uncount(holder: object): void {
    const key = this.#addresses.get(holder);
    if (key === undefined) return;
    this.#addresses.delete(holder);
    const left = (this.#counts.get(key) ?? 1) - 1;
    if (left > 0) this.#counts.set(key, left);
    else this.#counts.delete(key);
  }
}
