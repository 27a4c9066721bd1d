/**
 * Node's HTTP server emits `upgrade` for every upgrade request. Only WebSockets are upgraded; others are answered as plain requests (RFC
 * 9110, section 7.8), since Java's HTTP client offers `h2c` with each first request.
 */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { paceClosing } from './paced-closing.ts';
import { splitTlsWrites } from './tls-writes.ts';

/** Returns a server, which never listens, on which only the WebSocket requests of `server` arrive as `upgrade`. */
export function separateWebSockets(server: Server, event: 'connection' | 'secureConnection'): Server {
  const webSockets = createServer();
  // Node.js 26 parses the body of an upgrade request, which then cannot be replayed as below. Node.js 20 does not have this option.
  Object.assign(server, { shouldUpgradeCallback: asksForWebSocket });
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (asksForWebSocket(request)) {
      splitTlsWrites(request.socket);
      paceClosing(request.socket);
      webSockets.emit('upgrade', request, socket, head);
      return;
    }
    socket.unshift(Buffer.concat([headWithoutUpgrade(request), head]));
    server.emit(event, socket);
  });
  return webSockets;
}

export function asksForWebSocket({ method, headers, httpVersion }: IncomingMessage): boolean {
  return method === 'GET' && httpVersion === '1.1' && headers.upgrade?.toLowerCase() === 'websocket';
}

/** Headers of an upgrade, in lower case (`http2-settings`: RFC 7540, section 3.2.1). */
const upgradeHeaders: ReadonlySet<string> = new Set(['upgrade', 'http2-settings']);

function headWithoutUpgrade({ method, url, httpVersion, rawHeaders }: IncomingMessage): Buffer {
  const lines = [`${method} ${url} HTTP/${httpVersion}`];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name = '', value = ''] = rawHeaders.slice(at, at + 2);
    const kept = name.toLowerCase() === 'connection' ? withoutUpgrade(value) : value;
    if (!upgradeHeaders.has(name.toLowerCase())) lines.push(`${name}: ${kept}`);
  }
  // Node decodes headers as latin1.
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1');
}

function withoutUpgrade(connection: string): string {
  const options = connection.split(',').map((option) => option.trim());
  return options.filter((option) => !upgradeHeaders.has(option.toLowerCase())).join(', ');
}
