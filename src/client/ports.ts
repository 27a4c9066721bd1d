/** The platform as the client library needs it, besides `Clock` and `Random`. */
import type { ServerAddress } from './server-pool.ts';

/** A connection that carries text frames in order, both ways. */
export interface Socket {
  /** Never throws; drops the frame if the connection is broken. */
  send(text: string): void;
  /** Idempotent. The listener may still receive `closed`, nothing else. */
  close(): void;
}

export interface SocketListener {
  opened(): void;
  received(text: string): void;
  /** Called once, also if the connection never opened. `reason` is for people. */
  closed(reason: string): void;
}

export interface Dialer {
  /** Shortest timeout for opening a connection. Default: `timings.dialMs`. */
  readonly openMs?: number;
  /** Returns at once; calls the listener only after it has returned. May give up if TCP alone takes longer than `reachMs`. */
  dial(address: ServerAddress, listener: SocketListener, reachMs?: number): Socket;
}

/** Cryptographic randomness, for session ids and secrets. */
export interface Secrets {
  /** Returns `2 * bytes` hex digits. */
  hex(bytes: number): string;
}

/** Sends HTTP requests whose bodies fit in memory. */
export interface HttpCaller {
  /** Rejects if the response is incomplete or exceeds `mostBytes`. */
  call(address: ServerAddress, request: HttpRequest): Promise<HttpAnswer>;
}

export interface HttpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Sent as `application/octet-stream`. */
  readonly body?: Uint8Array;
  /** Limit for the response body. */
  readonly mostBytes: number;
  /** Streams the body of a 200 response, which then has no `body` and no size limit. */
  readonly receive?: (pieces: AsyncIterable<Uint8Array>) => Promise<void>;
  /** The request fails after this time without any traffic. */
  readonly idleMs: number;
}

export interface HttpAnswer {
  readonly status: number;
  readonly body: Uint8Array;
}

export interface Digest {
  /** Returns 64 hex digits. */
  sha256(bytes: Uint8Array): Promise<string>;
}

/** What file transfers need from the platform. */
export interface FilePorts {
  readonly http: HttpCaller;
  readonly digest: Digest;
}

/** Receives a file in order, piece by piece; a rejection aborts the transfer. */
export type FileTaker = (piece: Uint8Array) => Promise<void>;

/** A local file to send. */
export interface FileSource {
  /** The name for the receiver; unsafe characters are replaced before it is sent. */
  readonly name: string;
  /** Media type; empty if unknown. */
  readonly type: string;
  readonly bytes: number;
  /** Returns all bytes of [from, to). The content must not change during the transfer. */
  read(from: number, to: number): Promise<Uint8Array>;
}
