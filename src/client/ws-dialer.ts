/** WebSocket connections and cryptographic randomness for Node.js. */
import { randomBytes } from 'node:crypto';
import { WebSocket, type ClientOptions as WebSocketOptions } from 'ws';
import { isLoopback } from '../base/loopback.ts';
import type { Trust } from '../tls/trust.ts';
import { TrustedAgent } from '../tls/trusted-agent.ts';
import type { Dialer, Secrets, Socket, SocketListener } from './ports.ts';
import type { ServerAddress } from './server-pool.ts';
import { timings } from './timings.ts';

/** Replies can be larger than requests, such as a long user list. */
const incomingFrameBytes = 16 * 1024 * 1024;
const closeTimeoutMs = 500;

/** Uses TLS unless `trust` is plain. Verifies the server before it sends the upgrade request. */
export function dialerFor(trust: Trust): Dialer {
  if (trust.kind === 'plain') return { dial: (address, listener) => dial(address, listener, null) };
  const agent = new TrustedAgent(trust, { reachMs: timings.dialMs });
  return { openMs: timings.secureDialMs, dial: (address, listener) => dial(address, listener, agent) };
}

function dial({ host, port }: ServerAddress, listener: SocketListener, agent: TrustedAgent | null): Socket {
  const options: WebSocketOptions = {
    perMessageDeflate: false,
    maxPayload: incomingFrameBytes,
    ...(agent === null ? {} : { agent }),
    ...(agent !== null || isLoopback(host) ? { generateMask: noMask } : {}),
  };
  const scheme = agent === null ? 'ws' : 'wss';
  const socket = new WebSocket(`${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}/ws`, options);
  let reason = 'connection closed';
  socket.on('open', () => listener.opened());
  socket.on('message', (data) => listener.received(String(data)));
  socket.on('error', (error) => {
    reason = reasonOf(error, agent !== null);
  });
  // `ws` emits `close` after every error.
  socket.on('close', () => listener.closed(reason));
  return {
    send(text) {
      if (socket.readyState === WebSocket.OPEN) socket.send(text);
    },
    close() {
      if (socket.readyState !== WebSocket.OPEN) {
        socket.terminate();
        return;
      }
      socket.close(1000);
      // A node that hangs never completes the closing handshake.
      setTimeout(() => socket.terminate(), closeTimeoutMs).unref();
    },
  };
}

/**
 * Masks keep a sender from forging requests to proxies that misread the connection (RFC 6455, section 10.3). No such proxy sees inside TLS
 * or on loopback, and `ws` skips a mask of zeros on both ends.
 */
function noMask(mask: Buffer): void {
  mask.fill(0);
}

/** Replaces errors that have a likely remedy by that remedy. */
function reasonOf({ message }: Error, isSecure: boolean): string {
  if (message.startsWith('Parse Error')) return 'this is a chat port; use the HTTP port';
  if (message === 'socket hang up' && !isSecure) {
    return 'the server closed the connection; a TLS port needs --trust or --ca';
  }
  return message;
}

export const systemSecrets: Secrets = {
  hex: (bytes) => randomBytes(bytes).toString('hex'),
};
