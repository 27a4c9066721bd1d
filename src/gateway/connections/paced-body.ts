/**
 * A chunked HTTP body can have a piece for each byte. Node.js reads up to 2 MiB from a socket at once, and 26.10 makes a buffer and an event
 * of every piece. So small pieces are joined, and bodies with many of them continue one at a time, with one read in a turn of the event loop.
 * In 26.15, the server's parser itself joins the pieces of a read.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { KIB } from '../../base/limits.ts';
import { systemClock } from '../../base/system-clock.ts';
import { TurnQueue } from '../../base/turn-queue.ts';

const smallBytes = KIB;
const piecesAtOnce = 64;
const turns = new TurnQueue(systemClock);

/** Call it before any piece has arrived. */
export function paceBody(message: IncomingMessage): void {
  const push = message.push.bind(message);
  const held: Buffer[] = [];
  let pieces = 0;
  let bytes = 0;
  const release = (): void => {
    pieces = 0;
    bytes = 0;
    if (held.length > 0) push(Buffer.concat(held.splice(0)));
  };
  const releaseInTurn = (): void => (pieces < piecesAtOnce ? release() : void turns.wait().then(release));
  // After false, the parser finishes its current read, and reads no more until the stream asks.
  message.push = (piece: Buffer | null): boolean => {
    if (piece === null) release();
    if (piece === null || (pieces === 0 && piece.length >= smallBytes)) return push(piece);
    if (pieces === 0) setImmediate(releaseInTurn);
    held.push(piece);
    pieces += 1;
    bytes += piece.length;
    if (pieces % piecesAtOnce === 0) held.push(Buffer.concat(held.splice(-piecesAtOnce)));
    return pieces < piecesAtOnce && bytes + message.readableLength < message.readableHighWaterMark;
  };
}

export function paceRequestBodies(server: Server): void {
  server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
    paceBody(request);
    // Otherwise the parser itself drops the rest of an unread body, without a pause.
    response.prependOnceListener('finish', () => request.resume());
  });
}
