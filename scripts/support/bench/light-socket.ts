/**
 * A minimal WebSocket client (RFC 6455) that reads a node's text frames. With `ws` and a stream for each connection, readers take more
 * CPU time than the node that they measure.
 */
import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { ServerAddress } from '../../../src/client/index.ts';
import { browserKeyExchange } from './key-exchange.ts';

const opcodes = { text: 1, close: 8 } as const;
const [finalBit, maskBit] = [0x80, 0x80];
/** Values of the first length field that announce a longer one. */
const lengthMarks = { twoBytes: 126, eightBytes: 127 } as const;
const headEnd = '\r\n\r\n';
const tlsOptions = { rejectUnauthorized: false, ecdhCurve: browserKeyExchange };
/** For all sockets, since each read is handled before the next. */
const readBuffer = Buffer.allocUnsafe(64 * 1_024);

/** With `isSecure`, TLS without verification: the benchmark has started the node itself. */
export type LightAddress = ServerAddress & { readonly isSecure?: boolean };

export interface LightListener {
  opened(): void;
  /** `frame` is valid only during the call. */
  received(frame: Buffer): void;
  closed(reason: string): void;
}

export class LightSocket {
  readonly #socket: Socket;
  readonly #listener: LightListener;
  #isUpgraded = false;
  /** The beginning of the next frame, or of the answer to the upgrade. */
  #unread: Buffer | null = null;

  constructor({ host, port, isSecure = false }: LightAddress, listener: LightListener) {
    this.#listener = listener;
    const callback = (length: number): boolean => {
      this.#take(readBuffer.subarray(0, length));
      return true;
    };
    const options = { host, port, onread: { buffer: readBuffer, callback } };
    this.#socket = isSecure ? connectTls({ ...options, ...tlsOptions }) : connect(options);
    this.#socket.setNoDelay();
    // `close` follows, and reports the error.
    this.#socket.on('error', () => undefined);
    this.#socket.on('close', () => listener.closed(this.#socket.errored?.message ?? 'connection closed'));
    const head = [
      'GET /ws HTTP/1.1',
      `Host: ${host}:${port}`,
      'Connection: Upgrade',
      'Upgrade: websocket',
      'Sec-WebSocket-Version: 13',
      `Sec-WebSocket-Key: ${randomBytes(16).toString('base64')}`,
    ];
    this.#socket.write(head.join('\r\n') + headEnd);
  }

  get isOpen(): boolean {
    return this.#isUpgraded && !this.#socket.destroyed;
  }

  /** At most 65,535 bytes, with a mask of zeros. */
  send(text: string): void {
    const length = Buffer.byteLength(text);
    const isShort = length < lengthMarks.twoBytes;
    const start = isShort ? 6 : 8;
    const frame = Buffer.allocUnsafe(start + length).fill(0, 0, start);
    frame[0] = finalBit | opcodes.text;
    frame[1] = maskBit | (isShort ? length : lengthMarks.twoBytes);
    if (!isShort) frame.writeUInt16BE(length, 2);
    frame.write(text, start);
    this.#socket.write(frame);
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(piece: Buffer): void {
    const bytes = this.#unread === null ? piece : Buffer.concat([this.#unread, piece]);
    let at = 0;
    while (at < bytes.length && !this.#socket.destroyed) {
      const end = this.#isUpgraded ? this.#readFrame(bytes, at) : this.#readHead(bytes);
      if (end === null) break;
      at = end;
    }
    this.#unread = at === bytes.length ? null : Buffer.from(bytes.subarray(at));
  }

  /** Returns its end; null if it is incomplete. */
  #readHead(bytes: Buffer): number | null {
    const end = bytes.indexOf(headEnd);
    if (end < 0) return null;
    const status = bytes.toString('latin1', 0, bytes.indexOf('\r\n'));
    this.#isUpgraded = status.startsWith('HTTP/1.1 101');
    if (this.#isUpgraded) this.#listener.opened();
    else this.#socket.destroy(new Error(status));
    return end + headEnd.length;
  }

  /** Returns its end; null if it is incomplete. A node neither masks nor fragments, and pings only clients that ping. */
  #readFrame(bytes: Buffer, at: number): number | null {
    let length = bytes[at + 1] ?? 0;
    const start = at + (length === lengthMarks.eightBytes ? 10 : length === lengthMarks.twoBytes ? 4 : 2);
    if (start > bytes.length) return null;
    if (length === lengthMarks.eightBytes) length = Number(bytes.readBigUInt64BE(at + 2));
    else if (length === lengthMarks.twoBytes) length = bytes.readUInt16BE(at + 2);
    const end = start + length;
    if (end > bytes.length) return null;
    const opcode = (bytes[at] ?? 0) ^ finalBit;
    if (opcode === opcodes.text) this.#listener.received(bytes.subarray(start, end));
    else if (opcode === opcodes.close)
      this.#socket.destroy(new Error(bytes.toString('utf8', start + 2, end)));
    else this.#socket.destroy(new Error(`unexpected frame ${bytes[at]}`));
    return end;
  }
}
