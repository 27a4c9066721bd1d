/** Plain and TLS servers for clients, with a bound on unfinished handshakes. */
import { createServer as createPlainServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type TlsOptions, type Server as TlsServer } from 'node:tls';
import type { Material } from '../../tls/material.ts';
import type { MaterialSource } from '../../tls/transport-security.ts';
import { awaitClientHello } from './client-hello.ts';
import type { Counters } from './counters.ts';
import { paceClosing } from './paced-closing.ts';
import type { ProxyHeaders } from './proxy-protocol.ts';
import { splitTlsWrites } from './tls-writes.ts';

const handshakeMs = 5_000;
/** Unfinished handshakes of one port; further connections are closed. */
const maxHandshakes = 512;

/**
 * Calls `accept` after the TLS handshake; `remoteAddress` is the client's, also behind a trusted proxy. Connections are half-open: a client
 * that has ended its side still gets its replies.
 */
export function createLineServer(
  tls: MaterialSource<Material> | null,
  counters: Counters,
  headers: ProxyHeaders,
  accept: (socket: Socket) => void,
): Server {
  if (tls === null) {
    return createPlainServer({ noDelay: true, allowHalfOpen: true }, (socket) =>
      headers.read(socket, (client) => {
        setClientAddress(socket, client);
        paceClosing(socket);
        accept(socket);
      }),
    );
  }
  /** Client addresses by the proxy's address and port. */
  const clients = new Map<string, string | undefined>();
  const secure = createTlsServer(serverOptions(tls), (socket) => {
    setClientAddress(socket, clients.get(peerOf(socket)));
    // Set after the handshake: a client that disconnects during it must be closed at once.
    socket.allowHalfOpen = true;
    splitTlsWrites(socket);
    paceClosing(socket);
    accept(socket);
  });
  guardHandshakes(secure, tls, counters);
  // The PROXY header precedes the handshake.
  return createPlainServer({ noDelay: true }, (socket) => {
    const peer = peerOf(socket);
    headers.read(socket, (client) => {
      clients.set(peer, client);
      socket.once('close', () => clients.delete(peer));
      secure.emit('connection', socket);
    });
  });
}

/** Makes `socket.remoteAddress` the client's address. */
function setClientAddress(socket: Socket, client: string | undefined): void {
  if (client !== socket.remoteAddress) Object.defineProperty(socket, 'remoteAddress', { value: client });
}

export function serverOptions(tls: MaterialSource<Material>): TlsOptions {
  const { key, cert } = tls.current();
  return { key, cert, minVersion: 'TLSv1.3', handshakeTimeout: handshakeMs };
}

/** Bounds and counts handshakes, and reloads renewed certificates. */
export function guardHandshakes(server: TlsServer, tls: MaterialSource<Material>, counters: Counters): void {
  /** By peer: ends the count, and frees what it holds. */
  const unfinished = new Map<string, () => void>();
  const fail = (socket: Socket): void => {
    counters.handshakesFailed += 1;
    socket.destroy();
  };
  // Takes over the server's own listener, which starts TLS, to call it later.
  const starters = server.listeners('connection');
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    const peer = peerOf(socket);
    if (unfinished.size >= maxHandshakes) {
      counters.connectionsRefused += 1;
      socket.destroy();
      return;
    }
    const finish = (): void => {
      unfinished.delete(peer);
      socket.off('close', finish);
    };
    unfinished.set(peer, finish);
    socket.on('close', finish);
    awaitClientHello(socket, handshakeMs, (hasArrived) => {
      if (hasArrived) for (const start of starters) start.call(server, socket);
      else fail(socket);
    });
  });
  // Runs before `setClientAddress` changes the key.
  server.prependListener('secureConnection', (socket) => unfinished.get(peerOf(socket))?.());
  server.on('tlsClientError', (_error, socket) => fail(socket));
  tls.onChange(() => server.setSecureContext(serverOptions(tls)));
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
