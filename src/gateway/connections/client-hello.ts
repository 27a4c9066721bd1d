/**
 * Keeps the input buffer of a TLS connection small. Node.js makes it 64 KiB if the first bytes come from the network, and 1 KiB if the socket
 * has buffered them. It adds 16 KiB once a read fills it, as a browser's hello of 2 KB would. Both stay for as long as the connection.
 */
import { Socket } from 'node:net';

const pieceBytes = 1_000;

/** If `hasArrived`, TLS is to be started on the socket. */
export function awaitClientHello(
  socket: Socket,
  timeoutMs: number,
  done: (hasArrived: boolean) => void,
): void {
  const finish = (): void => {
    clearTimeout(timer);
    socket.off('readable', finish).off('close', finish);
    socket.read = readPiece;
    done(socket.readableLength > 0 && !socket.destroyed);
  };
  const timer = setTimeout(finish, timeoutMs);
  socket.on('readable', finish).on('close', finish).on('error', leaveToClose);
}

/** TLS reads until it gets null, without checking between the pieces that it is still open. */
function readPiece(this: Socket, size?: number): unknown {
  if (this.destroyed) return null;
  return Socket.prototype.read.call(this, size ?? Math.min(pieceBytes, this.readableLength));
}

function leaveToClose(): void {
  // `close` follows every error.
}
