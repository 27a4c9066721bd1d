import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Clock, Timer } from '../../base/clock.ts';
import type { Counters } from '../connections/counters.ts';
import { paceRequestBodies } from '../connections/paced-body.ts';
import { PacedWebSocket } from '../connections/paced-web-socket.ts';
import { asksForWebSocket } from '../connections/upgrade-requests.ts';
import { webSocketBounds } from '../native/native-socket.ts';
import type { LineTimeouts } from './line-connection.ts';

export interface UpgradeDetectorOptions {
  readonly clock: Clock;
  readonly timeouts: LineTimeouts;
  /** Origins of the members' own pages. WebSockets of other pages are refused. */
  readonly origins: () => readonly string[];
  readonly counters: Pick<Counters, 'badFrames'>;
  /** Subprotocols to choose from. Default: the client's first. */
  readonly protocols?: readonly string[];
}

export interface ProtocolHandlers {
  /** All bytes are still to be read. */
  lines(): void;
  /** `forwardedFor`: value of `X-Forwarded-For`. */
  frames(socket: WebSocket, forwardedFor: string | string[] | undefined): void;
}

const requestStart = Buffer.from('GET ');

/**
 * Accepts WebSockets on a port of lines. A connection that begins with `GET ` must request one; any other speaks lines. An HTTP server that
 * listens on no port reads the request.
 */
export class UpgradeDetector {
  readonly #options: UpgradeDetectorOptions;
  readonly #http: Server;
  readonly #frames: WebSocketServer;
  readonly #pending = new WeakMap<Duplex, ProtocolHandlers['frames']>();

  constructor(options: UpgradeDetectorOptions) {
    this.#options = options;
    this.#frames = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      ...webSocketBounds,
      WebSocket: PacedWebSocket,
      handleProtocols: (offered) =>
        [...offered].find((name) => options.protocols?.includes(name) ?? true) ?? false,
    });
    this.#http = createServer((_request, response) => {
      response.writeHead(426, { connection: 'close', upgrade: 'websocket' }).end();
    });
    paceRequestBodies(this.#http);
    this.#http.on('upgrade', (request, socket, head) => this.#upgrade(request, socket, head));
    this.#http.on('clientError', (_error, socket) => socket.destroy());
  }

  /** Calls one handler. A connection that ends or stays silent first is closed. */
  detect(socket: Socket, handlers: ProtocolHandlers): void {
    const { clock, timeouts } = this.#options;
    let timeout = clock.after(timeouts.silentMs, () => socket.destroy());
    let received = Buffer.alloc(0);
    const inspect = (): void => {
      // Without a size, `read` returns only the first of the buffered chunks.
      const chunk = socket.read(socket.readableLength);
      if (!Buffer.isBuffer(chunk)) return;
      const isFirst = received.length === 0;
      received = Buffer.concat([received, chunk]);
      const compared = Math.min(received.length, requestStart.length);
      const isRequest = received.subarray(0, compared).equals(requestStart.subarray(0, compared));
      if (isRequest && compared < requestStart.length) {
        if (!isFirst) return;
        timeout.cancel();
        timeout = clock.after(timeouts.halfLineMs, () => socket.destroy());
        return;
      }
      release();
      // After `release`: returned bytes are readable at once and would be inspected again.
      socket.unshift(received);
      if (isRequest) this.#awaitUpgrade(socket, (...opened) => handlers.frames(...opened));
      else handlers.lines();
    };
    const release = (): void => {
      timeout.cancel();
      socket.off('readable', inspect);
      socket.off('end', ended);
      socket.off('close', release);
      socket.off('error', ignore);
    };
    const ended = (): void => void socket.destroy();
    socket.on('readable', inspect);
    socket.on('end', ended);
    socket.on('close', release);
    socket.on('error', ignore);
  }

  #awaitUpgrade(socket: Socket, opened: ProtocolHandlers['frames']): void {
    const { clock, timeouts } = this.#options;
    const timeout: Timer = clock.after(timeouts.halfLineMs, () => socket.destroy());
    socket.once('close', () => timeout.cancel());
    this.#pending.set(socket, (...frames) => {
      timeout.cancel();
      opened(...frames);
    });
    this.#http.emit('connection', socket);
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    // The HTTP server has removed its own error handler.
    socket.on('error', ignore);
    const { origin } = request.headers;
    if (!asksForWebSocket(request)) {
      socket.end(
        'HTTP/1.1 426 Upgrade Required\r\nconnection: close\r\nupgrade: websocket\r\ncontent-length: 0\r\n\r\n',
      );
      return;
    }
    const opened = this.#pending.get(socket);
    if (opened === undefined || (origin !== undefined && !this.#options.origins().includes(origin))) {
      socket.end('HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: 0\r\n\r\n');
      return;
    }
    this.#frames.handleUpgrade(request, socket, head, (frames) => {
      // `ws` closes the connection with the right code.
      frames.on('error', () => {
        this.#options.counters.badFrames += 1;
      });
      opened(frames, request.headers['x-forwarded-for']);
    });
  }
}

function ignore(): void {
  // The close event follows.
}
