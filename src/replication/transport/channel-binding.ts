import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

const loopback = /^(127\.|::1$)/;

/**
 * Names a connection whose data nobody else can alter: a TLS session (RFC 9266), or two sockets on the loopback interface. Null for any
 * other. The two ends of a relayed connection get different names.
 */
export function channelOf(socket: Socket): string | null {
  if (socket.destroyed) return null;
  if (socket instanceof TLSSocket) {
    return digestOf(socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)));
  }
  const { localAddress = '', localPort, remoteAddress = '', remotePort } = socket;
  if (!loopback.test(localAddress) || !loopback.test(remoteAddress)) return null;
  return digestOf([`${localAddress} ${localPort}`, `${remoteAddress} ${remotePort}`].sort().join());
}

function digestOf(data: Uint8Array | string): string {
  return createHash('sha256').update(data).digest('base64url');
}
