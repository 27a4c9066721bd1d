import type { Clock } from '../../base/clock.ts';
import { KIB, MIB } from '../../base/limits.ts';
import { Semaphore } from '../../base/semaphore.ts';
import type { StateStore } from '../../store/state-store.ts';

/** A read takes several turns of the event loop, so fewer would slow down a crowded node. */
export const storeReadsAtOnce = 64;
/** Smaller results never wait for a turn. */
const largeReadBytes = 32 * KIB;
export const bytesPerTurn = 1 * MIB;

type Streams = Pick<StateStore, 'readStream'>;

/**
 * Limits the concurrent reads of all clients, which queue ahead of the log's writes in the thread pool. Spreads large results over turns,
 * since encoding many at once would hold up the heartbeats. The queue is bounded by the limits of the connections.
 */
export function limitReads(store: Streams, clock: Pick<Clock, 'after'>): Streams {
  const running = new Semaphore(storeReadsAtOnce, Number.POSITIVE_INFINITY);
  let spentBytes = 0;
  let nextTurn: Promise<void> | null = null;

  async function spend(bytes: number): Promise<void> {
    while (spentBytes >= bytesPerTurn) await nextTurn;
    spentBytes += bytes;
    nextTurn ??= new Promise((resolve) =>
      clock.after(0, () => {
        spentBytes = 0;
        nextTurn = null;
        resolve();
      }),
    );
  }

  return {
    readStream: (stream, range) =>
      running.run(async () => {
        const records = await store.readStream(stream, range);
        const bytes = records.reduce((sum, { record }) => sum + record.length, 0);
        if (bytes >= largeReadBytes) await spend(bytes);
        return records;
      }),
  };
}
