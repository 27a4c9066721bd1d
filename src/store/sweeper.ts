import { type Database, writeBatch } from './database.ts';
import { dropKey, streamRange } from './keys.ts';
import type { PendingBatch } from './pending.ts';
import { readKeys } from './view.ts';

const PAGE_KEYS = 1_000;
/** A stream of this many chunks is compacted afterwards, because reads of the adjacent streams may scan deleted keys until then. */
const COMPACTION_MIN_KEYS = 10_000;

/** Deletes the chunks of dropped streams in the background: a long stream has too many for the batch that drops it. */
export class Sweeper {
  readonly #database: Database;
  /** Streams that have a drop marker and no head. */
  readonly #streams: Set<string>;
  /** The sweep of one stream. Never rejects. */
  #running: { readonly stream: string; readonly ended: Promise<void> } | null = null;
  #isStopped = false;

  constructor(database: Database, streams: Iterable<string>) {
    this.#database = database;
    this.#streams = new Set(streams);
  }

  /** Queues streams whose markers are durable, and starts on the queue. Stops after an error. */
  sweep(streams: readonly string[], onError: (error: unknown) => Promise<void>): void {
    for (const stream of streams) this.#streams.add(stream);
    if (this.#running !== null || this.#isStopped) return;
    const [stream] = this.#streams;
    if (stream === undefined) return;
    const next = (): void => {
      this.#running = null;
      this.sweep([], onError);
    };
    this.#running = { stream, ended: this.#sweepStream(stream).then(next, onError) };
  }

  /** Cancels the sweeps of dropped streams whose names the batch uses again. Returns their remaining keys, which the batch must delete. */
  async cancelReused(pending: PendingBatch): Promise<readonly string[]> {
    if (this.#streams.size === 0 && pending.drops.size === 0) return [];
    const keys: string[][] = [];
    for (const stream of new Set([...pending.streams.keys(), ...pending.trims.keys()])) {
      if (!this.#streams.delete(stream) && !pending.drops.has(stream)) continue;
      if (this.#running?.stream === stream) await this.#running.ended;
      keys.push([dropKey(stream)], await readKeys(this.#database, streamRange(stream)));
    }
    return keys.flat();
  }

  /** Resolves when nothing is being written. The markers of the remaining streams stay. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running?.ended;
  }

  async #sweepStream(stream: string): Promise<void> {
    const { gte: first, lt } = streamRange(stream);
    let deleted = 0;
    // Each page begins where the last one ended: otherwise `level` would step over all keys that were deleted so far.
    for (let gte: string | undefined = first; gte !== undefined;) {
      if (this.#isStopped || !this.#streams.has(stream)) return;
      const keys: string[] = await readKeys(this.#database, { gte, lt, limit: PAGE_KEYS + 1 });
      [gte] = keys.splice(PAGE_KEYS);
      deleted += keys.length;
      if (gte === undefined) keys.push(dropKey(stream));
      await writeBatch(
        this.#database,
        keys.map((key) => ({ type: 'del', key })),
      );
    }
    this.#streams.delete(stream);
    if (deleted >= COMPACTION_MIN_KEYS) await this.#database.compactRange?.(first, lt);
  }
}
