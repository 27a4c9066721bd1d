import type { Server, Socket } from 'node:net';
import type { WebSocket } from 'ws';
import type { Clock } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { LineDialect } from '../../protocol/detect.ts';
import type { Material } from '../../tls/material.ts';
import type { MaterialSource } from '../../tls/transport-security.ts';
import type { AddressLimits, Admission } from '../connections/address-limits.ts';
import type { Counters } from '../connections/counters.ts';
import type { DescriptorReserve } from '../connections/descriptor-reserve.ts';
import { listen } from '../connections/listen.ts';
import { ProxyHeaders } from '../connections/proxy-protocol.ts';
import { refusalText } from '../connections/refusals.ts';
import { createLineServer } from '../connections/secure-server.ts';
import { TrustedProxies } from '../connections/trusted-proxies.ts';
import { errorText, lineEndOf } from './errors.ts';
import { FrameLines } from './frame-lines.ts';
import {
  LineConnection,
  type LineTimeouts,
  type LineTransport,
  type OpenSession,
} from './line-connection.ts';
import { RefusedConnections } from './refused-connections.ts';
import { SocketLines } from './socket-lines.ts';
import type { UpgradeDetector } from './upgrade-detector.ts';

export interface ChatPortOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly counters: Counters;
  readonly timeouts: LineTimeouts;
  readonly open: OpenSession;
  readonly addresses: Pick<AddressLimits, 'open'>;
  /** Null: the first line decides. */
  readonly dialect: LineDialect | null;
  /** Null: plain text. */
  readonly tls: MaterialSource<Material> | null;
  /** Null: no WebSockets. Others need a port of one dialect. */
  readonly upgrades: UpgradeDetector | null;
  /** Default: none. */
  readonly proxies?: TrustedProxies;
  readonly descriptors?: DescriptorReserve;
}

/** WebSocket close code. */
const tryAgainLater = 1013;
/** After a failover, line clients all connect at once, and an overflow resets some. This is Linux's default maximum (`somaxconn`). */
const acceptBacklog = 4_096;

/** A port for line dialects. The server sends nothing on connect. */
export class ChatPort {
  readonly #options: ChatPortOptions;
  readonly #server: Server;
  readonly #proxies: TrustedProxies;
  readonly #headers: ProxyHeaders;
  readonly #refused: RefusedConnections;
  readonly #connections = new Set<LineConnection>();
  /** Connections whose protocol is not known yet. */
  readonly #undetected = new Set<Socket>();

  constructor(options: ChatPortOptions) {
    this.#options = options;
    this.#proxies = options.proxies ?? new TrustedProxies([]);
    this.#headers = new ProxyHeaders(options.clock, this.#proxies);
    this.#refused = new RefusedConnections(options.clock);
    const accept = (socket: Socket): void => this.#accept(socket);
    this.#server = createLineServer(options.tls, options.counters, this.#headers, accept);
    options.descriptors?.guard(this.#server);
  }

  /** Rejects with `CodedError` PORT_IN_USE. Port 0 takes a free one; resolves with the port. */
  listen(host: string, port: number): Promise<number> {
    return listen(this.#server, host, port, 'chat port', acceptBacklog);
  }

  /** Running lines finish first, within the time of one operation. */
  async stop(): Promise<void> {
    const timeout = this.#options.clock.after(limits.operationMs, () => {
      for (const { transport } of this.#connections) transport.destroy();
      for (const socket of this.#undetected) socket.destroy();
    });
    const closed = this.#server.listening
      ? new Promise<void>((resolve) => {
          this.#server.close(() => resolve());
        })
      : Promise.resolve();
    this.#headers.stop();
    for (const socket of this.#undetected) socket.destroy();
    for (const connection of this.#connections) connection.stop();
    await Promise.all([...this.#connections].map((connection) => connection.closed));
    await closed;
    timeout.cancel();
  }

  #accept(socket: Socket): void {
    const { counters, upgrades } = this.#options;
    const address = socket.remoteAddress;
    // Its TLS handshake ended after this port closed. Or it is already reset, and its lines would escape the limits of its address.
    if (!this.#server.listening || address === undefined) {
      socket.destroy();
      return;
    }
    if (counters.chatConnections + counters.nativeConnections >= limits.connectionsPerNode) {
      this.#refuse(socket, 'TOO_MANY_CONNECTIONS');
      return;
    }
    counters.chatConnections += 1;
    socket.once('close', () => {
      counters.chatConnections -= 1;
      this.#undetected.delete(socket);
    });
    if (upgrades === null) {
      this.#admit(socket, address, (admission) => this.#speakLines(socket, admission));
      return;
    }
    this.#undetected.add(socket);
    if (this.#proxies.trusts(address)) {
      // The client's address is in the upgrade request.
      upgrades.detect(socket, {
        lines: () => this.#admit(socket, address, (admission) => this.#speakLines(socket, admission)),
        frames: (frames, forwardedFor) => {
          this.#admitFrames(frames, socket, this.#proxies.clientOf(address, forwardedFor));
        },
      });
      return;
    }
    this.#admit(socket, address, (admission) =>
      upgrades.detect(socket, {
        lines: () => this.#speakLines(socket, admission),
        frames: (frames) => this.#speakFrames(frames, socket, address, admission),
      }),
    );
  }

  #admit(socket: Socket, address: string, admitted: (admission: Admission) => void): void {
    const admission = this.#options.addresses.open(address, false);
    if (admission.kind === 'refused') {
      this.#refuse(socket, 'RATE_LIMITED', admission.limit);
      return;
    }
    socket.once('close', () => admission.closed());
    admitted(admission);
  }

  #admitFrames(frames: WebSocket, socket: Socket, client: string): void {
    const { addresses, counters } = this.#options;
    const admission = addresses.open(client, false);
    if (admission.kind === 'refused') {
      counters.connectionsRefused += 1;
      frames.close(tryAgainLater, admission.limit === null ? 'RATE_LIMITED' : refusalText(admission.limit));
      return;
    }
    this.#speakFrames(frames, socket, client, admission);
  }

  #speakLines(socket: Socket, admission: Admission): void {
    const { logger } = this.#options;
    socket.on('error', (error) => logger.debug({ cause: error.message }, 'a chat connection broke'));
    this.#speak(socket, new SocketLines(socket), admission);
  }

  #speakFrames(frames: WebSocket, socket: Socket, address: string, admission: Admission): void {
    this.#speak(socket, new FrameLines(frames, socket, this.#options.clock, address), admission);
  }

  #speak(socket: Socket, transport: LineTransport, admission: Admission): void {
    this.#undetected.delete(socket);
    const connection = new LineConnection(transport, { ...this.#options, admission });
    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
  }

  #refuse(
    socket: Socket,
    code: 'TOO_MANY_CONNECTIONS' | 'RATE_LIMITED',
    limit: Admission['limit'] = null,
  ): void {
    const { counters, dialect } = this.#options;
    counters.connectionsRefused += 1;
    this.#refused.answer(socket, dialect, (spoken) => {
      // Registry clients compare the whole line.
      const reason = limit === null || spoken === 'registry' ? '' : ` ${refusalText(limit)}`;
      return `${errorText(spoken, code)}${reason}${lineEndOf(spoken)}`;
    });
  }
}
