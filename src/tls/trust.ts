/** How clients verify servers before they send data. */
import { createPublicKey, type KeyObject } from 'node:crypto';
import { isIP, type LookupFunction } from 'node:net';
import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import { attemptOptions, firstError } from '../base/address-attempts.ts';
import { CodedError } from '../base/errors.ts';

export type Trust =
  /** No TLS: for nodes on this machine, or on explicit request. */
  | { readonly kind: 'plain' }
  /** Servers with a certificate of these authorities (PEM). */
  | { readonly kind: 'authorities'; readonly ca: string }
  /** Servers with one of these keys, whatever their certificate says. */
  | { readonly kind: 'pinned'; readonly keys: readonly KeyObject[] };

export type SecureTrust = Exclude<Trust, { readonly kind: 'plain' }>;

export const plainTrust: Trust = { kind: 'plain' };

/** `pem`: the public key, or several during a change of keys. Throws CodedError TLS_INVALID. */
export function trustKeys(pem: string, name = 'the pinned key'): Trust {
  const blocks = pem.match(/-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----/g) ?? [];
  if (blocks.length === 0)
    throw new CodedError('TLS_INVALID', `${name} holds no public key (PEM, BEGIN PUBLIC KEY)`);
  try {
    return { kind: 'pinned', keys: blocks.map((block) => createPublicKey(block)) };
  } catch (error) {
    throw new CodedError('TLS_INVALID', `${name} cannot be read`, { cause: error });
  }
}

/** Throws CodedError TLS_INVALID. */
export function trustAuthorities(pem: string, name = 'the CA file'): Trust {
  if (pem.includes('-----BEGIN CERTIFICATE-----')) return { kind: 'authorities', ca: pem };
  throw new CodedError('TLS_INVALID', `${name} holds no certificate (PEM, BEGIN CERTIFICATE)`);
}

/** `socket` is unusable if there is an error. */
export type Connected = (error: Error | null, socket: TLSSocket) => void;

export interface Target {
  readonly host: string;
  readonly port: number;
  readonly lookup?: LookupFunction | undefined;
}

export interface ConnectLimits {
  /** Until the TCP connection is open. */
  readonly reachMs: number;
  /** Until the handshake is done. Null: the caller decides when to give up. */
  readonly handshakeMs: number | null;
}

const defaultLimits: ConnectLimits = { reachMs: 5_000, handshakeMs: 5_000 };

/**
 * Connects to a server and verifies it before anything is sent. Sessions are not resumed, because a resumed session shows no certificate to
 * compare with a pinned key. Returns the function that gives up, after which `connected` is not called.
 */
export function connectTrusted(
  { host, port, lookup }: Target,
  trust: SecureTrust,
  connected: Connected,
  limits = defaultLimits,
): () => void {
  const isName = isIP(host) === 0;
  const name = isName ? { servername: host, lookup, ...attemptOptions(limits.reachMs) } : {};
  const socket = connectTls({ host, port, secureContext: contextOf(trust), ...name, ...checksOf(trust) });
  const failed = (error: Error): void => {
    socket.destroy();
    connected(firstError(error), socket);
  };
  // The time limits begin after the DNS lookup, which the system's resolver bounds.
  if (isName) socket.once('lookup', () => enforceLimits(socket, limits));
  else enforceLimits(socket, limits);
  socket.once('error', failed);
  socket.once('secureConnect', () => {
    socket.off('error', failed);
    if (isTrusted(socket, trust)) {
      connected(null, socket);
      return;
    }
    socket.on('error', () => socket.destroy());
    failed(new Error(`${host}:${port} has another key than the pinned one`));
  });
  return () => socket.destroy();
}

function enforceLimits(socket: TLSSocket, { reachMs, handshakeMs }: ConnectLimits): void {
  if (socket.destroyed) return;
  const handshakeTimer =
    handshakeMs === null
      ? undefined
      : setTimeout(() => socket.destroy(new Error('no TLS handshake in time')), handshakeMs);
  const giveUp = (): void => {
    if (socket.connecting) socket.destroy(new Error('not reached in time'));
  };
  // Timers run before I/O: a process that was held up has not seen the connection yet.
  const connectTimer = setTimeout(() => setImmediate(giveUp), reachMs);
  socket.once('connect', () => clearTimeout(connectTimer));
  socket.once('secureConnect', () => clearTimeout(handshakeTimer));
  socket.once('close', () => {
    clearTimeout(handshakeTimer);
    clearTimeout(connectTimer);
  });
}

const contexts = new WeakMap<SecureTrust, SecureContext>();

/** Creating a context takes longer than a handshake, so the connections of one trust share it. */
function contextOf(trust: SecureTrust): SecureContext {
  const context =
    contexts.get(trust) ??
    createSecureContext({ minVersion: 'TLSv1.3', ca: trust.kind === 'pinned' ? [] : trust.ca });
  contexts.set(trust, context);
  return context;
}

function checksOf(trust: SecureTrust): ConnectionOptions {
  // A pinned key replaces all checks of the certificate. It is compared after the handshake proved its possession.
  if (trust.kind === 'pinned') return { rejectUnauthorized: false };
  return { rejectUnauthorized: true };
}

function isTrusted(socket: TLSSocket, trust: SecureTrust): boolean {
  if (trust.kind === 'authorities') return socket.authorized;
  const key = socket.getPeerX509Certificate()?.publicKey;
  return key !== undefined && trust.keys.some((pinned) => pinned.equals(key));
}
