import { WebSocket } from 'ws';
import { KIB } from '../../base/limits.ts';

export const framesAtOnce = 64;
/** The fixed cost of a frame, as bytes. */
const frameOverheadBytes = KIB;

/** Identifies this turn of the event loop, once it has had a frame. */
let turn: number | null = null;
let turns = 0;

function currentTurn(): number {
  if (turn === null) {
    turn = ++turns;
    setImmediate(() => {
      turn = null;
    });
  }
  return turn;
}

/**
 * Continues in a later turn after 64 frames, or about 64 KiB of them. Node.js reads up to 2 MiB from a socket at once, and `ws` reports
 * all their frames before anything else runs. Its option `allowSynchronousEvents` would delay every frame, so this switches the option's
 * private field only for the frame that has to wait.
 */
export class PacedWebSocket extends WebSocket {
  #turn = 0;
  #spentBytes = 0;

  override emit(event: string | symbol, ...values: unknown[]): boolean {
    const [data] = values;
    // Messages, pings and pongs.
    if (Buffer.isBuffer(data)) {
      if (this.#turn !== currentTurn()) this.#spentBytes = 0;
      this.#turn = currentTurn();
      this.#spentBytes += data.length + frameOverheadBytes;
      const mayContinue = this.#spentBytes < framesAtOnce * frameOverheadBytes;
      const receiver: { _allowSynchronousEvents: boolean } = Reflect.get(this as WebSocket, '_receiver');
      receiver._allowSynchronousEvents = mayContinue;
    }
    return super.emit(event, ...values);
  }
}
