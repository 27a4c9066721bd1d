/** The network between clients and nodes: listening ports, delays and interruptions. */

import type { Random } from '../../src/base/prng.ts';
import type { Dialer, HttpAnswer, HttpCaller, HttpRequest, SocketListener } from '../../src/client/ports.ts';
import type { NativeSocket } from '../../src/gateway/native/native-socket.ts';
import { type ClientPath, Connection } from './connection.ts';
import type { Host } from './host.ts';
import type { World } from './world.ts';

export interface Listener {
  readonly host: Host;
  readonly accept: (socket: NativeSocket) => void;
  /** Handles HTTP requests for files. */
  readonly answer: (request: HttpRequest) => Promise<HttpAnswer>;
}

export type Delay = Pick<ClientPath, 'leastMs' | 'spreadMs'>;

export const defaultDelay: Delay = { leastMs: 0.2, spreadMs: 1 };

const proxyPort = 443;
const firewallPort = 0;

/** An HTTP request that a node is handling. */
interface OpenCall {
  readonly node: Host;
  readonly fail: (reason: string) => void;
}

export class ClientNetwork {
  readonly #world: World;
  readonly #random: Random;
  /** By HTTP port. Absent: connections are refused. Null: the machine is off, so they time out. */
  readonly #listeners = new Map<number, Listener | null>();
  readonly #paths = new Map<number, ClientPath>();
  readonly #connections = new Set<Connection>();
  readonly #calls = new Set<OpenCall>();
  #proxied: readonly number[] | null = null;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** From now on, these ports are reached only through the returned one, at random and without health checks. */
  addProxy(ports: readonly number[]): number {
    this.#proxied = ports;
    this.silence(firewallPort);
    return proxyPort;
  }

  #route(port: number): number {
    if (this.#proxied === null) return port;
    return port === proxyPort
      ? (this.#proxied[this.#random.below(this.#proxied.length)] ?? port)
      : firewallPort;
  }

  listen(port: number, listening: Listener): void {
    this.#listeners.set(port, listening);
  }

  /** The listening process has ended. `heard`: the platform still closes its connections. */
  endProcess(port: number, host: Host, heard: boolean): void {
    if (this.#listeners.get(port)?.host === host) {
      if (heard) this.#listeners.delete(port);
      else this.#listeners.set(port, null);
    }
    for (const connection of this.#connections) {
      if (connection.node !== host) continue;
      if (heard) connection.endNode();
      this.#connections.delete(connection);
    }
    for (const call of this.#calls) {
      if (call.node !== host) continue;
      if (heard) call.fail('connection reset');
      this.#calls.delete(call);
    }
  }

  #pathTo(port: number): ClientPath {
    const known = this.#paths.get(port);
    if (known !== undefined) return known;
    const path: ClientPath = { silent: false, ...defaultDelay };
    this.#paths.set(port, path);
    return path;
  }

  /** Applies to new frames; they do not overtake earlier ones. */
  setDelay(port: number, { leastMs, spreadMs }: Delay): void {
    Object.assign(this.#pathTo(port), { leastMs, spreadMs });
  }

  silence(port: number): void {
    this.#pathTo(port).silent = true;
  }

  restore(port: number): void {
    const path = this.#pathTo(port);
    path.silent = false;
    for (const connection of this.#connections) if (connection.path === path) connection.release();
  }

  /** Breaks all connections to the node. */
  reset(port: number): void {
    const host = this.#listeners.get(port)?.host;
    for (const connection of this.#connections) {
      if (connection.node === host) connection.nodeEnd.terminate();
    }
  }

  dialerOf(client: Host): Dialer {
    return { dial: ({ port }, listener) => this.#dial(client, this.#route(port), listener) };
  }

  #dial(client: Host, port: number, listener: SocketListener): ReturnType<Dialer['dial']> {
    let connection: Connection | null = null;
    let closed = false;
    let waiting: string[] = [];
    const path = this.#pathTo(port);
    this.#world.after(2 * this.#delayMs(path), 'socket', client, () => {
      const listening = this.#listeners.get(port);
      if (closed || path.silent || listening === null) return;
      if (listening === undefined || !listening.host.isAlive) {
        listener.closed('connection refused');
        return;
      }
      connection = this.#connect(client, path, listening, listener);
      listener.opened();
      for (const text of waiting) connection.clientEnd.send(text);
      waiting = [];
    });
    return {
      send: (text) => (connection === null ? waiting.push(text) : connection.clientEnd.send(text)),
      close: () => {
        closed = true;
        connection?.clientEnd.close();
      },
    };
  }

  httpOf(client: Host): HttpCaller {
    return {
      call: ({ port }, request) =>
        new Promise((resolve, reject) => {
          const fail = (reason: string): void => reject(new Error(reason));
          const idle = this.#world.after(request.idleMs, 'client', client, () => fail('no answer'));
          this.#call(client, this.#route(port), request, {
            fail,
            answered: (answer) => {
              idle.cancel();
              resolve(answer);
            },
          });
        }),
    };
  }

  /** While the network is silent nothing is answered, and the client times out. */
  #call(
    client: Host,
    port: number,
    request: HttpRequest,
    { fail, answered }: { fail: (reason: string) => void; answered: (answer: HttpAnswer) => void },
  ): void {
    const path = this.#pathTo(port);
    const later = (host: Host, action: () => void): void => {
      this.#world.after(this.#delayMs(path), 'socket', host, action);
    };
    later(client, () => {
      const listening = this.#listeners.get(port);
      if (path.silent || listening === null) return;
      if (listening === undefined || !listening.host.isAlive) {
        fail('connection refused');
        return;
      }
      const call: OpenCall = { node: listening.host, fail };
      this.#calls.add(call);
      later(listening.host, () => {
        void listening.answer(request).then((answer) => {
          this.#calls.delete(call);
          later(client, () => {
            if (!path.silent) answered(answer);
          });
        });
      });
    });
  }

  #connect(client: Host, path: ClientPath, { host, accept }: Listener, listener: SocketListener): Connection {
    const connection = new Connection({
      client,
      node: host,
      path,
      delayMs: () => this.#delayMs(path),
      listener,
      onEnd: (endProcess) => this.#connections.delete(endProcess),
    });
    this.#connections.add(connection);
    // Runs as an event of the node, which may be paused.
    this.#world.after(0, 'socket', host, () => accept(connection.nodeEnd));
    return connection;
  }

  #delayMs({ leastMs, spreadMs }: ClientPath): number {
    return leastMs + this.#random.fraction() * spreadMs;
  }
}
