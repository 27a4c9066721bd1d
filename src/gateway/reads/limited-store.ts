import { Semaphore } from '../../base/semaphore.ts';
import type { StateStore } from '../../store/state-store.ts';

export const storeReadsAtOnce = 16;

type Streams = Pick<StateStore, 'readStream'>;

/**
 * Limits the concurrent reads of all clients. Thousands would queue ahead of the log's writes in the thread pool, and end in the same turn of
 * the event loop. Each connection bounds its own share of the queue.
 */
export function limitReads(store: Streams): Streams {
  const running = new Semaphore(storeReadsAtOnce, Number.POSITIVE_INFINITY);
  return { readStream: (stream, range) => running.run(() => store.readStream(stream, range)) };
}
