/**
 * Spreads the closing of many connections over turns of the event loop. When a proxy restarts, thousands end at the same moment, and Node.js
 * would close them all before the next heartbeat.
 */
import { Socket } from 'node:net';

/** A few milliseconds of work. */
export const closesPerTurn = 32;

type Done = (error?: Error | null) => void;

/** A few steps for each open connection. */
const waiting: (() => void)[] = [];
/** In this turn. A renewal is scheduled while this is above 0. */
let steps = 0;

/** For connections that stay open. Their events keep their order. */
export function paceClosing(socket: Socket): void {
  socket.push = pushEndInTurn;
  socket._final = endInTurn;
  socket._destroy = destroyInTurn;
}

/** Null is the end of the input. */
function pushEndInTurn(this: Socket, chunk: Uint8Array | null): boolean {
  if (chunk !== null) return Socket.prototype.push.call(this, chunk);
  runInTurn(() => {
    Socket.prototype.push.call(this, null);
    // As Node.js does, so that a paused socket ends too.
    this.read(0);
  });
  return false;
}

function endInTurn(this: Socket, done: Done): void {
  runInTurn(() => (this.destroyed ? done() : Socket.prototype._final.call(this, done)));
}

/** Waits only after a failed read. Otherwise more data could arrive, which Node.js does not expect for a destroyed socket. */
function destroyInTurn(this: Socket, error: NodeJS.ErrnoException | null, done: Done): void {
  const destroy = (): void => Socket.prototype._destroy.call(this, error, done);
  if (error?.syscall === 'read') runInTurn(destroy);
  else destroy();
}

function runInTurn(step: () => void): void {
  if (steps === closesPerTurn) {
    waiting.push(step);
    return;
  }
  if (steps === 0) setImmediate(renew);
  steps += 1;
  step();
}

function renew(): void {
  steps = 0;
  for (const step of waiting.splice(0, closesPerTurn)) runInTurn(step);
}
