import { KIB } from '../base/limits.ts';
import type { Random } from '../base/prng.ts';
import type { ChunkAddress } from '../protocol/manifest.ts';
import type { ChunkStore } from './chunk-store.ts';

export interface ScrubberOptions {
  readonly store: ChunkStore;
  readonly random: Random;
  readonly bytesPerSecond: number;
}

/** Pause between two passes, and while there are no chunks. */
const restMs = 60_000;
/** A smaller chunk counts as this large, which limits the number of reads a second. */
const leastChargedBytes = 256 * KIB;

/** Reads all chunks continuously at a limited rate, to find damage while other nodes still have intact copies. */
export class Scrubber {
  readonly #options: ScrubberOptions;
  /** Chunks that the current pass has not read yet. */
  #left: Iterator<ChunkAddress> | null = null;
  #checked = 0;

  constructor(options: ScrubberOptions) {
    this.#options = options;
  }

  get checked(): number {
    return this.#checked;
  }

  async round(): Promise<number> {
    const { store, bytesPerSecond } = this.#options;
    if (store.count === 0) return restMs;
    this.#left ??= this.#pass();
    const next = this.#left.next();
    if (next.done === true) {
      this.#left = null;
      return restMs;
    }
    // The store verifies what it reads, and reports damage.
    const content = await store.read(next.value);
    this.#checked += 1;
    return (1_000 * Math.max(content?.length ?? 0, leastChargedBytes)) / bytesPerSecond;
  }

  /** Begins at a random address, so that a node that restarts often still reaches all chunks. */
  *#pass(): Generator<ChunkAddress> {
    const { store, random } = this.#options;
    const start = random.below(0x1_0000).toString(16).padStart(4, '0');
    yield* store.addresses(start);
    for (const address of store.addresses()) {
      if (address > start) return;
      yield address;
    }
  }
}
