/**
 * Keeps the output buffer of a TLS connection small. Node.js makes it as large as the largest write, and frees it only with the connection
 * (`NodeBIO` in its src/crypto/crypto_bio.cc). One long list would cost an idle client ten times its usual memory.
 */
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

/** With the overhead of its TLS record, a piece fits the 16 KiB by which Node.js grows the buffer at least. */
const pieceBytes = 16_000;

type Chunk = string | Uint8Array;
type Done = (error?: Error | null) => void;

/** For connections that stay open. Works below the stream's queue, so order, backpressure and callbacks are those of whole writes. */
export function splitTlsWrites(socket: Socket): void {
  if (!(socket instanceof TLSSocket)) return;
  socket._write = writeInPieces;
  socket._writev = writeAllInPieces;
}

function writeInPieces(this: Socket, chunk: Chunk, encoding: BufferEncoding, done: Done): void {
  if (Buffer.byteLength(chunk, encoding) <= pieceBytes) {
    Socket.prototype._write.call(this, chunk, encoding, done);
    return;
  }
  const bytes = bytesOf(chunk, encoding);
  writeBytes(this, bytes.subarray(0, pieceBytes), (error) => {
    if (error || this.destroyed) done(error);
    else writeBytes(this, bytes.subarray(pieceBytes), done);
  });
}

function writeAllInPieces(this: Socket, all: { chunk: Chunk; encoding: BufferEncoding }[], done: Done): void {
  writeBytes(this, Buffer.concat(all.map(({ chunk, encoding }) => bytesOf(chunk, encoding))), done);
}

function writeBytes(socket: Socket, bytes: Uint8Array, done: Done): void {
  // Streams pass this encoding with bytes; their types omit it.
  writeInPieces.call(socket, bytes, 'buffer' as BufferEncoding, done);
}

function bytesOf(chunk: Chunk, encoding: BufferEncoding): Uint8Array {
  return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
}
