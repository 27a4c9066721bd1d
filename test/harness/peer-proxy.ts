/**
 * A proxy between the nodes of a cluster: each node listens on a private port, and the others connect to the proxy's port for it. The
 * first frame of a connection, which is not encrypted, identifies the connecting node, so that pairs of nodes can be partitioned, in one
 * direction or both.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

export interface Route {
  readonly id: number;
  /** Port to which the others connect. */
  readonly port: number;
  /** Port on which the node listens. */
  readonly target: number;
}

/** `cut`: connections are closed. `silent`: packets are dropped. */
export type PartitionMode = 'cut' | 'silent';

const host = '127.0.0.1';
const largestHello = 2_048;

interface ProxiedConnection {
  readonly from: number;
  readonly to: number;
  /** The connecting side, then the node. */
  readonly sockets: readonly [Socket, Socket];
}

export class PeerProxy {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #connections = new Set<ProxiedConnection>();
  readonly #cut = new Set<string>();
  /** Directed pairs: "from>to". */
  readonly #silent = new Set<string>();
  #partitionCount = 0;
  /** Added to all data between two nodes. Lowering it would reorder data. */
  roundTripMs = 0;

  /** Listens on all ports. Rejects when one is in use. */
  static async open(routes: readonly Route[]): Promise<PeerProxy> {
    const proxy = new PeerProxy();
    for (const route of routes) {
      const server = createServer({ noDelay: true }, (socket) => void proxy.#accept(socket, route));
      proxy.#servers.push(server);
      server.listen(route.port, host);
      await once(server, 'listening');
    }
    return proxy;
  }

  /** How often a link was cut or silenced. Isolating a node counts once for each other node. */
  get partitions(): number {
    return this.#partitionCount;
  }

  partition(a: number, b: number, how: PartitionMode): void {
    this.#partitionCount++;
    if (how === 'cut') this.#cut.add(pairOf(a, b));
    else for (const way of [`${a}>${b}`, `${b}>${a}`]) this.#silent.add(way);
    this.#enforce();
  }

  /** Drops data from `from` to `to`, but not in the other direction. */
  silence(from: number, to: number): void {
    this.#partitionCount++;
    this.#silent.add(`${from}>${to}`);
    this.#enforce();
  }

  heal(): void {
    this.#cut.clear();
    this.#silent.clear();
    this.#enforce();
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(
      this.#servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve()))),
    );
  }

  async #accept(dialer: Socket, { id, target }: Route): Promise<void> {
    this.#track(dialer);
    const hello = await readHello(dialer);
    // If it closed in the meantime, the other side would stay open.
    if (hello === null || dialer.destroyed || this.#cut.has(pairOf(hello.from, id))) {
      dialer.destroy();
      return;
    }
    const node = connect({ host, port: target, noDelay: true });
    this.#track(node);
    const conversation: ProxiedConnection = { from: hello.from, to: id, sockets: [dialer, node] };
    this.#connections.add(conversation);
    node.once('close', () => this.#connections.delete(conversation));
    this.#forward(dialer, node, `${hello.from}>${id}`);
    this.#forward(node, dialer, `${id}>${hello.from}`);
    dialer.unshift(hello.bytes);
    this.#applyFaults(conversation);
  }

  #forward(source: Socket, sink: Socket, way: string): void {
    source.on('data', (chunk) =>
      this.#delay(() => {
        if (!sink.write(chunk)) source.pause();
      }),
    );
    sink.on('drain', () => {
      if (!this.#silent.has(way)) source.resume();
    });
    source.on('end', () => this.#delay(() => sink.end()));
    source.on('close', () => this.#delay(() => sink.destroy()));
  }

  #delay(action: () => void): void {
    if (this.roundTripMs === 0) action();
    else setTimeout(action, this.roundTripMs / 2);
  }

  #enforce(): void {
    for (const conversation of this.#connections) {
      if (!this.#cut.has(pairOf(conversation.from, conversation.to))) this.#applyFaults(conversation);
      else for (const socket of conversation.sockets) socket.destroy();
    }
  }

  #applyFaults({ from, to, sockets: [dialer, node] }: ProxiedConnection): void {
    if (this.#silent.has(`${from}>${to}`)) dialer.pause();
    else dialer.resume();
    if (this.#silent.has(`${to}>${from}`)) node.pause();
    else node.resume();
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    // The `close` event that follows is sufficient.
    socket.on('error', () => socket.destroy());
  }
}

interface FirstFrame {
  readonly from: number;
  /** Everything read so far. */
  readonly bytes: Buffer;
}

/** Returns null when the connection ends first, or begins with something else. */
async function readHello(socket: Socket): Promise<FirstFrame | null> {
  let bytes = Buffer.alloc(0);
  return new Promise((resolve) => {
    const finish = (found: FirstFrame | null): void => {
      socket.off('data', take);
      socket.off('close', give);
      socket.pause();
      resolve(found);
    };
    const give = (): void => finish(null);
    const take = (chunk: Buffer): void => {
      bytes = Buffer.concat([bytes, chunk]);
      const length = bytes.length < 2 ? largestHello : bytes.readUInt16BE(0);
      if (bytes.length >= 2 + length) finish(firstFrame(bytes, length));
      else if (bytes.length > largestHello) finish(null);
    };
    socket.on('data', take);
    socket.on('close', give);
  });
}

function firstFrame(bytes: Buffer, length: number): FirstFrame | null {
  try {
    const hello: unknown = JSON.parse(bytes.subarray(2, 2 + length).toString('utf8'));
    const isHello = typeof hello === 'object' && hello !== null && 'node' in hello;
    return isHello && typeof hello.node === 'number' ? { from: hello.node, bytes } : null;
  } catch {
    return null;
  }
}

function pairOf(a: number, b: number): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}
