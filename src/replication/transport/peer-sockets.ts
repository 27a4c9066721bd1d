/**
 * Opens connections between nodes: plain TCP in the loopback demonstration, else mutual TLS 1.3 with certificates of the cluster's authority
 * that name the nodes.
 */
import {
  connect as connectPlain,
  createServer as createPlainServer,
  isIP,
  type Server,
  type Socket,
} from 'node:net';
import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  createServer as createTlsServer,
  type SecureContext,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import { cachedLookup } from '../../base/cached-lookup.ts';
import { portError } from '../../base/port-error.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import type { PeerMaterial } from '../../tls/material.ts';
import { namedNode } from '../../tls/node-name.ts';
import type { MaterialSource } from '../../tls/transport-security.ts';
import type { Endpoint } from '../ports/peer-transport.ts';
import { HandshakeError, handshakeMs, type Refusal } from './secure-connection.ts';

const keepAliveMs = 5_000;
/** Maximum number of concurrent TLS handshakes. */
const maxHandshakes = 64;

export interface PeerSocket {
  readonly socket: Socket;
  /** The node in the peer's certificate; null without TLS. */
  readonly certified: number | null;
}

export interface PeerSocketsOptions {
  readonly cluster: string;
  readonly host: string;
  readonly port: number;
  readonly tls: MaterialSource<PeerMaterial> | null;
  readonly onConnection: (connection: PeerSocket) => void;
  readonly onRefusal: (refusal: Refusal) => void;
}

export class PeerSockets {
  readonly #options: PeerSocketsOptions;
  readonly #server: Server;
  readonly #open = new Set<Socket>();
  readonly #handshakes = new Set<string>();
  readonly #lookup = cachedLookup();
  /** For dialing. Creating one takes milliseconds, and a lost leader is dialed during the election. */
  #context: SecureContext | null = null;

  constructor(options: PeerSocketsOptions) {
    this.#options = options;
    this.#server = options.tls === null ? this.#plainServer() : this.#tlsServer(options.tls);
  }

  /** Resolves with the address that `host` resolved to; rejects with PORT_IN_USE. `onError`: called for later errors. */
  async listen(onError: (error: Error) => void): Promise<string> {
    const { host, port } = this.#options;
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', (error) => reject(portError(error, host, port, 'peer port')));
      this.#server.listen(port, host, resolve);
    });
    this.#server.on('error', onError);
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.address : host;
  }

  /** Resolves once all connections are closed. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }

  destroyAll(): void {
    for (const socket of this.#open) socket.destroy();
  }

  /** Resolves the name now, so that it can be dialed while DNS is down. A failure is reported when it is dialed. */
  prefetch(host: string): void {
    if (isIP(host) === 0) this.#lookup(host, {}, () => undefined);
  }

  /** Connects to a node, and with TLS checks that its certificate names it. Rejects with `HandshakeError`. */
  dial(
    node: number,
    { host, peerPort: port }: Endpoint,
    later: (action: () => void) => () => void,
  ): Promise<PeerSocket> {
    const { tls } = this.#options;
    const target = { host, port, lookup: this.#lookup };
    if (tls === null)
      return this.#dialled(connectPlain({ ...target, noDelay: true }), 'connect', node, later, () => null);
    this.#context ??= createSecureContext(optionsOf(tls.current()));
    return this.#dialTls(connectTls({ ...target, secureContext: this.#context, ...anyName }), node, later);
  }

  #dialTls(socket: TLSSocket, node: number, later: (action: () => void) => () => void): Promise<PeerSocket> {
    return this.#dialled(socket, 'secureConnect', node, later, () => {
      if (this.#nameIn(socket) !== node) throw new HandshakeError('other-certificate', node);
      return node;
    });
  }

  async #dialled(
    socket: Socket,
    ready: 'connect' | 'secureConnect',
    node: number,
    later: (action: () => void) => () => void,
    certify: () => number | null,
  ): Promise<PeerSocket> {
    this.#track(socket);
    let refusal: Refusal = 'closed';
    socket.once('error', (error) => {
      if (isCertificateError(error)) refusal = 'bad-certificate';
      else if ('syscall' in error && error.syscall === 'getaddrinfo') refusal = 'unknown-host';
    });
    await new Promise<void>((resolve, reject) => {
      const cancel = later(() => socket.destroy());
      socket.once(ready, resolve);
      socket.once(ready, cancel);
      socket.once('close', () => reject(new HandshakeError(refusal, node)));
      socket.once('close', cancel);
    });
    socket.setNoDelay(true).setKeepAlive(true, keepAliveMs);
    try {
      return { socket, certified: certify() };
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  #plainServer(): Server {
    return createPlainServer({ noDelay: true }, (socket) => {
      this.#track(socket);
      this.#options.onConnection({ socket, certified: null });
    });
  }

  #tlsServer(tls: MaterialSource<PeerMaterial>): Server {
    const options = (): TlsOptions => ({
      ...optionsOf(tls.current()),
      requestCert: true,
      rejectUnauthorized: true,
    });
    const server = createTlsServer({ ...options(), noDelay: true, handshakeTimeout: handshakeMs }, (socket) =>
      this.#arrived(socket),
    );
    server.on('connection', (socket: Socket) => this.#limitHandshakes(socket));
    server.on('tlsClientError', (error, socket) => {
      const isBadCertificate = isCertificateError(error) || isUnauthorized(socket);
      // A port check, such as that of `doctor`, closes the connection at once.
      const isClosed = errorCodeOf(error) === 'ECONNRESET';
      this.#options.onRefusal(isBadCertificate ? 'bad-certificate' : isClosed ? 'closed' : 'not-a-peer');
      socket.destroy();
    });
    tls.onChange(() => {
      server.setSecureContext(options());
      this.#context = null;
    });
    return server;
  }

  #arrived(socket: TLSSocket): void {
    this.#track(socket);
    this.#handshakes.delete(nameOf(socket));
    const certified = this.#nameIn(socket);
    // A resumed session shows no certificate.
    if (certified !== null && !socket.isSessionReused()) {
      this.#options.onConnection({ socket, certified });
      return;
    }
    this.#options.onRefusal('other-certificate');
    socket.destroy();
  }

  #nameIn(socket: TLSSocket): number | null {
    const certificate = socket.getPeerX509Certificate();
    return namedNode(certificate?.subjectAltName, this.#options.cluster);
  }

  /** TLS handshakes are expensive for the server. */
  #limitHandshakes(socket: Socket): void {
    if (this.#handshakes.size >= maxHandshakes) {
      this.#options.onRefusal('too-many');
      socket.destroy();
      return;
    }
    const name = nameOf(socket);
    this.#handshakes.add(name);
    socket.once('close', () => this.#handshakes.delete(name));
  }

  #track(socket: Socket): void {
    this.#open.add(socket);
    socket.on('close', () => this.#open.delete(socket));
    // The close event that follows reports the failure.
    socket.on('error', () => socket.destroy());
  }
}

/** Certificates are checked by node number instead of host name. */
const anyName = { checkServerIdentity: () => undefined };

function optionsOf({
  key,
  cert,
  ca,
}: PeerMaterial): Pick<ConnectionOptions, 'key' | 'cert' | 'ca' | 'minVersion'> {
  return { key, cert, ca, minVersion: 'TLSv1.3' };
}

/** With TLS 1.3, a bad client certificate may only show in this field, not in the error. */
function isUnauthorized({ authorizationError }: TLSSocket): boolean {
  return Boolean(authorizationError);
}

/** Recognizes the error codes of Node and the TLS alerts about certificates. */
function isCertificateError(error: Error): boolean {
  const code = errorCodeOf(error) ?? '';
  return /CERT|UNABLE_TO|SELF_SIGNED|UNKNOWN_CA|INVALID_CA|VERIFY/.test(code);
}

function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
