/**
 * The PROXY protocol, versions 1 and 2 (https://www.haproxy.org/download/2.6/doc/proxy-protocol.txt): a TCP proxy names the client in a
 * header before the first byte. Only trusted proxies are believed; clients on the proxy's machine send no header.
 */
import { isIP, type Socket, SocketAddress } from 'node:net';
import type { Clock, Timer } from '../../base/clock.ts';
import type { TrustedProxies } from './trusted-proxies.ts';

export type ProxyHeader =
  /** `client` is null for the proxy's own connections, such as health checks. */
  | { readonly kind: 'header'; readonly bytes: number; readonly client: string | null }
  | { readonly kind: 'partial' | 'invalid' | 'none' };

const textSignature = Buffer.from('PROXY ');
/** Longest header of version 1, with its line end. */
const textBytes = 107;
const binarySignature = Buffer.from([0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a]);
const binaryHeadBytes = 16;
/** Longest accepted header of version 2, with addresses and extensions. */
const binaryBytes = 4_096;

/** `received`: the first bytes of a connection. */
export function parseProxyHeader(received: Buffer): ProxyHeader {
  if (mayStartWith(received, textSignature)) {
    return received.length < textSignature.length ? partial : parseText(received);
  }
  if (mayStartWith(received, binarySignature)) {
    return received.length < binaryHeadBytes ? partial : parseBinary(received);
  }
  return { kind: 'none' };
}

const partial = { kind: 'partial' } as const;
const invalid = { kind: 'invalid' } as const;

function mayStartWith(received: Buffer, signature: Buffer): boolean {
  const compared = Math.min(received.length, signature.length);
  return received.subarray(0, compared).equals(signature.subarray(0, compared));
}

function parseText(received: Buffer): ProxyHeader {
  const end = received.subarray(0, textBytes).indexOf('\r\n');
  if (end < 0) return received.length < textBytes ? partial : invalid;
  const [, family, source = ''] = received.toString('latin1', 0, end).split(' ');
  const bytes = end + 2;
  if (family === 'UNKNOWN') return { kind: 'header', bytes, client: null };
  const isAddress = (family === 'TCP4' && isIP(source) === 4) || (family === 'TCP6' && isIP(source) === 6);
  return isAddress ? { kind: 'header', bytes, client: source } : invalid;
}

function parseBinary(received: Buffer): ProxyHeader {
  const [command, family] = received.subarray(12, 14);
  const bytes = binaryHeadBytes + received.readUInt16BE(14);
  if (bytes > binaryBytes || (command !== 0x20 && command !== 0x21)) return invalid;
  if (received.length < bytes) return partial;
  const addresses = received.subarray(binaryHeadBytes, bytes);
  // Command 0x20 is the proxy's own connection. Families: 0x11 TCP over IPv4, 0x21 TCP over IPv6.
  if (command === 0x21 && family === 0x11 && addresses.length >= 12) {
    return { kind: 'header', bytes, client: addresses.subarray(0, 4).join('.') };
  }
  if (command === 0x21 && family === 0x21 && addresses.length >= 36) {
    const groups = Array.from({ length: 8 }, (_, at) => addresses.readUInt16BE(2 * at).toString(16));
    // In the form of `remoteAddress`. A dual-stack proxy names its IPv4 clients here too, as `::ffff:192.0.2.9`.
    const { address } = new SocketAddress({ address: groups.join(':'), family: 'ipv6' });
    return { kind: 'header', bytes, client: address };
  }
  return { kind: 'header', bytes, client: null };
}

/** The specification asks for at least 3 seconds: time for one retransmission. */
const headerMs = 3_000;

/** Reads the headers of connections from trusted proxies. */
export class ProxyHeaders {
  readonly #clock: Clock;
  readonly #proxies: TrustedProxies;
  readonly #waiting = new Set<Socket>();

  constructor(clock: Clock, proxies: TrustedProxies) {
    this.#clock = clock;
    this.#proxies = proxies;
  }

  /** Consumes the header, if there is one, and calls `accept` with the client's address. Closes the connection if the header is invalid. */
  read(socket: Socket, accept: (client: string | undefined) => void): void {
    const peer = socket.remoteAddress;
    if (!this.#proxies.trusts(peer)) {
      accept(peer);
      return;
    }
    this.#waiting.add(socket);
    let received = Buffer.alloc(0);
    const release = (): void => {
      timer.cancel();
      this.#waiting.delete(socket);
      socket.off('readable', parse).off('end', destroy).off('close', release).off('error', destroy);
    };
    const destroy = (): void => void socket.destroy();
    const finish = (client: string | undefined, rest: Buffer): void => {
      release();
      if (rest.length > 0) socket.unshift(rest);
      accept(client);
    };
    const parse = (): void => {
      // Without a size, `read` returns only the first of the buffered chunks.
      const chunk: unknown = socket.read(socket.readableLength);
      if (!Buffer.isBuffer(chunk)) return;
      received = Buffer.concat([received, chunk]);
      const header = parseProxyHeader(received);
      if (header.kind === 'none') finish(peer, received);
      else if (header.kind === 'invalid') destroy();
      else if (header.kind === 'header') finish(header.client ?? peer, received.subarray(header.bytes));
    };
    const timer: Timer = this.#clock.after(headerMs, () => {
      if (received.length === 0) finish(peer, received);
      else destroy();
    });
    socket.on('readable', parse).on('end', destroy).on('close', release).on('error', destroy);
  }

  /** Closes the connections whose header is incomplete. */
  stop(): void {
    for (const socket of this.#waiting) socket.destroy();
  }
}
