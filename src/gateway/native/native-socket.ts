import { limits } from '../../base/limits.ts';
import type { ProbedSocket } from './silence-watch.ts';

/** The part of a `WebSocket` of the package `ws` that a session uses; simulations replace it. */
export interface NativeSocket {
  readonly readyState: number;
  readonly OPEN: number;
  /** Bytes that are queued and not yet sent. */
  readonly bufferedAmount: number;
  /** Frames can go straight to the kernel. Absent in simulations. */
  readonly isDirect?: boolean;
  /** Absent in simulations. */
  readonly probed?: ProbedSocket;
  /** The client has asked to be told of new leaders and silent nodes before its hello. */
  readonly wantsFaults?: boolean;
  send(frame: string, taken?: (error?: Error) => void): void;
  /** Sends encoded frames with their headers, as `DirectWriter.write` does. Absent in simulations. */
  sendWire?(frames: Uint8Array, later: (error?: Error | null) => void): boolean;
  /** No further frames are read until `resume`. */
  pause(): void;
  resume(): void;
  /** With the closing handshake. */
  close(code: number, reason: string): void;
  /** At once. */
  terminate(): void;
  on(event: 'message', listener: (data: unknown, isBinary: boolean) => void): unknown;
  once(event: 'close', listener: () => void): unknown;
}

/** Bounds for unauthenticated clients, as options of `ws`: bytes and fragments of a message, chunks waiting for the rest of their frame. */
export const webSocketBounds = {
  maxPayload: limits.frameBytes,
  maxFragments: 16,
  maxBufferedChunks: 1_024,
  perMessageDeflate: false,
} as const;
