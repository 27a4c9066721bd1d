import { WebSocket } from 'ws';
import { KIB } from '../../base/limits.ts';

export const framesAtOnce = 64;
/** The fixed cost of a frame, as bytes. */
const frameOverheadBytes = KIB;

/**
 * Continues in a later turn after 64 frames, or after fewer with 64 KiB. Node.js reads up to 2 MiB from a socket at once, and `ws` reports
 * all their frames before anything else runs. Its option `allowSynchronousEvents` would delay every frame, so this switches the option's
 * private field for single ones.
 */
export class PacedWebSocket extends WebSocket {
  #spentBytes = 0;

  override emit(event: string | symbol, ...values: unknown[]): boolean {
    const [data] = values;
    // Messages, pings and pongs.
    if (Buffer.isBuffer(data)) {
      this.#spentBytes += data.length + frameOverheadBytes;
      const mayContinue = this.#spentBytes < framesAtOnce * frameOverheadBytes;
      if (!mayContinue) this.#spentBytes = 0;
      const receiver: { _allowSynchronousEvents: boolean } = Reflect.get(this as WebSocket, '_receiver');
      receiver._allowSynchronousEvents = mayContinue;
    }
    return super.emit(event, ...values);
  }
}
