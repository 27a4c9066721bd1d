/**
 * Calls etcd's `KV.Put` with a new key each time. Writes the frames of gRPC over HTTP/2 (RFC 9113) itself: the gRPC client for Node.js is
 * slower than etcd, so it would be what is measured.
 */
import type { ServerAddress } from '../../../src/client/server-pool.ts';
import { Pipeline, pipelineDriver } from './pipeline.ts';
import type { OpenDriver } from './target.ts';

const types = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, windowUpdate: 8 } as const;
const flags = { endStream: 1, ack: 1, endHeaders: 4 } as const;
const headerBytes = 9;
const initialWindowBytes = 65_535;
const maxWindowBytes = 2 ** 31 - 1;
const noBytes = Buffer.alloc(0);

const headers = [
  [':method', 'POST'],
  [':scheme', 'http'],
  [':path', '/etcdserverpb.KV/Put'],
  [':authority', 'localhost'],
  ['content-type', 'application/grpc'],
  ['te', 'trailers'],
];
/** The first call adds the headers to HPACK's dynamic table, whose newest entry has index 62 (RFC 7541, sections 2.3.3 and 6). */
const literalHeaders = Buffer.from(
  headers.flatMap((pair) => [0x40, ...pair.flatMap((text) => [text.length, ...Buffer.from(text)])]),
);
const indexedHeaders = Buffer.from(headers.map((_, at) => 0x80 | (61 + headers.length - at)));

export const openDriver: OpenDriver = async (settings) =>
  pipelineDriver(settings, (address) => new EtcdConnection(address));

class EtcdConnection extends Pipeline {
  readonly #keyPrefix = crypto.randomUUID().slice(0, 8);
  #nextStream = 1;
  #windowBytes = initialWindowBytes;
  readonly #unsent: { readonly stream: number; readonly body: Buffer }[] = [];

  constructor(address: ServerAddress) {
    super(address);
    this.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    this.#writeFrame(types.settings, 0, 0, noBytes);
    const increment = Buffer.alloc(4);
    increment.writeUInt32BE(maxWindowBytes - initialWindowBytes);
    this.#writeFrame(types.windowUpdate, 0, 0, increment);
  }

  async put(value: string): Promise<void> {
    const stream = this.#nextStream;
    this.#nextStream += 2;
    this.#unsent.push({ stream, body: encodePut(this.#keyPrefix + `${stream}`.padStart(10, '0'), value) });
    this.#sendWithinWindow();
    if ((await this.answerTo(stream)) !== 'done') throw new Error('etcd refused a put');
  }

  protected read(bytes: Buffer, at: number): number | null {
    const start = at + headerBytes;
    if (start > bytes.length) return null;
    const end = start + bytes.readUIntBE(at, 3);
    if (end > bytes.length) return null;
    this.#handle(
      bytes.readUInt8(at + 3),
      bytes.readUInt8(at + 4),
      bytes.readUInt32BE(at + 5),
      bytes.subarray(start, end),
    );
    return end;
  }

  /** A call that fails ends without a response message. */
  #handle(type: number, bits: number, stream: number, payload: Buffer): void {
    switch (type) {
      case types.data:
        this.answer(stream, 'done');
        return;
      case types.headers:
      case types.reset:
        if (type === types.reset || bits & flags.endStream) this.answer(stream, 'failed');
        return;
      case types.settings:
      case types.ping:
        if (bits !== flags.ack) this.#writeFrame(type, flags.ack, 0, type === types.ping ? payload : noBytes);
        return;
      case types.windowUpdate:
        if (stream === 0) this.#windowBytes += payload.readUInt32BE();
        this.#sendWithinWindow();
        return;
      case types.goAway:
        this.fail('etcd ended the connection');
    }
  }

  #sendWithinWindow(): void {
    for (let call = this.#unsent[0]; call !== undefined; call = this.#unsent[0]) {
      const { stream, body } = call;
      if (body.length > this.#windowBytes) return;
      this.#unsent.shift();
      this.#windowBytes -= body.length;
      this.#writeFrame(
        types.headers,
        flags.endHeaders,
        stream,
        stream === 1 ? literalHeaders : indexedHeaders,
      );
      this.#writeFrame(types.data, flags.endStream, stream, body);
    }
  }

  #writeFrame(type: number, bits: number, stream: number, payload: Buffer): void {
    const frame = Buffer.allocUnsafe(headerBytes + payload.length);
    frame.writeUIntBE(payload.length, 0, 3);
    frame[3] = type;
    frame[4] = bits;
    frame.writeUInt32BE(stream, 5);
    frame.set(payload, headerBytes);
    this.write(frame);
  }
}

/** gRPC's prefix of five bytes, then `PutRequest` as a protocol buffer. Key and value are ASCII and shorter than 2^14 bytes. */
function encodePut(key: string, value: string): Buffer {
  const field = (number: number, text: string): string =>
    String.fromCharCode((number << 3) | 2, (text.length & 127) | 128, text.length >> 7) + text;
  const body = Buffer.from(`\0\0\0\0\0${field(1, key)}${field(2, value)}`, 'latin1');
  body.writeUInt32BE(body.length - 5, 1);
  return body;
}
