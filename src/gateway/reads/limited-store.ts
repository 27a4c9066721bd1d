import type { Clock } from '../../base/clock.ts';
import { Semaphore } from '../../base/semaphore.ts';
import { RecordPacer } from '../../delivery/record-pacer.ts';
import type { StateStore } from '../../store/state-store.ts';

/** A read takes several turns of the event loop, so fewer would slow down a crowded node. */
export const storeReadsAtOnce = 64;

export type Streams = Pick<StateStore, 'readStream'>;

/**
 * Limits the concurrent reads of all clients, which take memory and queue ahead of the log's writes in the thread pool. The limits of the
 * connections bound how many wait.
 */
export function limitReads(store: Streams, clock: Pick<Clock, 'after'>): Streams {
  const running = new Semaphore(storeReadsAtOnce, Number.POSITIVE_INFINITY);
  const pacer = new RecordPacer(clock);
  return {
    readStream: (stream, range) => running.run(async () => pacer.pace(await store.readStream(stream, range))),
  };
}
