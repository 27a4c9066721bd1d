/**
 * Only WebSockets are upgraded. Other upgrade requests are answered as plain requests (RFC 9110, section 7.8), since Java's HTTP client
 * offers `h2c` with each first request.
 */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { paceClosing } from './paced-closing.ts';
import { splitTlsWrites } from './tls-writes.ts';

/** Returns a server, which never listens, on which only the WebSocket requests of `server` arrive as `upgrade`. */
export function separateWebSockets(server: Server): Server {
  const webSockets = createServer();
  Object.assign(server, { shouldUpgradeCallback: asksForWebSocket });
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    splitTlsWrites(request.socket);
    paceClosing(request.socket);
    webSockets.emit('upgrade', request, socket, head);
  });
  return webSockets;
}

export function asksForWebSocket({ method, headers, httpVersion }: IncomingMessage): boolean {
  return method === 'GET' && httpVersion === '1.1' && headers.upgrade?.toLowerCase() === 'websocket';
}
