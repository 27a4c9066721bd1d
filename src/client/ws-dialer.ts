/** WebSocket connections and cryptographic randomness for Node.js. */
import { randomBytes } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { WebSocket, type ClientOptions as WebSocketOptions } from 'ws';
import { attemptOptions, firstError } from '../base/address-attempts.ts';
import { cachedLookup } from '../base/cached-lookup.ts';
import { isLoopback } from '../base/loopback.ts';
import { reuseFragments } from '../base/ws-fragments.ts';
import { type Connected, connectTrusted, type SecureTrust, type Target, type Trust } from '../tls/trust.ts';
import type { Dialer, Secrets, Socket, SocketListener } from './ports.ts';
import { timings } from './timings.ts';

/** Replies can be larger than requests, such as a long user list. */
const incomingFrameBytes = 16 * 1024 * 1024;
const closeTimeoutMs = 500;

/** Uses TLS unless `trust` is plain. Verifies the server before it sends the upgrade request. */
export function dialerFor(trust: Trust, lookup = cachedLookup()): Dialer {
  if (trust.kind === 'plain')
    return {
      dial: ({ host, port }, listener, reachMs = timings.dialMs) =>
        dial({ host, port, lookup, ...attemptOptions(reachMs) }, listener, null),
    };
  return {
    openMs: timings.secureDialMs,
    dial: ({ host, port }, listener, reachMs = timings.dialMs) =>
      dialSecure({ host, port, lookup }, listener, trust, reachMs),
  };
}

function dialSecure(address: Target, listener: SocketListener, trust: SecureTrust, reachMs: number): Socket {
  let socket: Socket | null = null;
  const connected: Connected = (error, secure) => {
    if (error === null) socket = dial(address, listener, secure);
    else listener.closed(error.message);
  };
  // The client closes a connection that does not open in time, and that time depends on the node's load.
  const giveUp = connectTrusted(address, trust, connected, { reachMs, handshakeMs: null });
  return {
    send: (text) => socket?.send(text),
    close: () => (socket === null ? giveUp() : socket.close()),
  };
}

/** `secure`: the verified connection to use; null for plain text. */
function dial(
  { host, port, ...connectOptions }: Target,
  listener: SocketListener,
  secure: TLSSocket | null,
): Socket {
  const options: WebSocketOptions = {
    perMessageDeflate: false,
    maxPayload: incomingFrameBytes,
    ...(secure === null ? connectOptions : { createConnection: () => secure }),
    ...(secure !== null || isLoopback(host) ? { generateMask: noMask } : {}),
  };
  const scheme = secure === null ? 'ws' : 'wss';
  const socket = new WebSocket(
    `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}/ws?faults`,
    options,
  );
  reuseFragments(socket);
  let reason = 'connection closed';
  socket.on('open', () => listener.opened());
  socket.on('message', (data) => listener.received(String(data)));
  socket.on('error', (error) => {
    reason = reasonOf(firstError(error), secure !== null);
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
