/**
 * Removes chunks that no message or upload refers to.
 *
 * Invariant: a removal requires a state that has caught up with the log, and that all its current roots were read. A chunk counts as held only
 * after its root was applied here (`ClusterHoldings.requireRoot`), so no chunk that counts is removed.
 */

import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { inSlices } from '../base/slices.ts';
import type { ChunkAddress } from '../protocol/manifest.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { Inventory } from './inventory.ts';
import type { FilePeers, FileRoots } from './ports.ts';

export const collectEveryMs = 10 * 60_000;

export interface CollectorOptions {
  readonly store: ChunkStore;
  readonly roots: FileRoots;
  readonly inventory: Inventory;
  readonly peers: Pick<FilePeers, 'barrier'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Collector {
  readonly #options: CollectorOptions;
  #collected = 0;
  #holds = 0;

  constructor(options: CollectorOptions) {
    this.#options = options;
  }

  get collected(): number {
    return this.#collected;
  }

  /** Prevents removals until the returned function is called. */
  hold(): () => void {
    this.#holds += 1;
    let held = true;
    return () => {
      if (held) this.#holds -= 1;
      held = false;
    };
  }

  async round(): Promise<number> {
    const { inventory, logger } = this.#options;
    const before = this.#collected;
    await inventory.release();
    // After a restart the state may not know all references yet.
    if (await this.#hasCaughtUp()) await this.#removeUnused();
    const count = this.#collected - before;
    if (count > 0) logger.info({ count }, 'chunks that nothing refers to were removed');
    return collectEveryMs;
  }

  async #hasCaughtUp(): Promise<boolean> {
    const { peers, roots } = this.#options;
    return peers.barrier().then(
      () => roots.known,
      () => false,
    );
  }

  async #removeUnused(): Promise<void> {
    const { store, roots, inventory, clock } = this.#options;
    const atStart = roots.additions;
    let seen = -1;
    let leased: ReadonlySet<ChunkAddress> | null = null;
    for await (const slice of inSlices(store.addresses(), clock)) {
      for (const address of slice.filter((each) => !inventory.needs(each))) {
        while (seen !== roots.additions) {
          seen = roots.additions;
          if (roots.addedSince(atStart) === null || !(await inventory.catchUp())) return;
          leased = await this.#leasedChunks();
        }
        // If a manifest is missing, its chunks are unknown. Nothing may be awaited from here to the removal.
        if (leased === null || !inventory.isComplete || this.#holds > 0) return;
        if (leased.has(address) || inventory.needs(address)) continue;
        await store.remove(address);
        this.#collected += 1;
      }
    }
  }

  /** With their manifests; null if one of those is missing. */
  async #leasedChunks(): Promise<ReadonlySet<ChunkAddress> | null> {
    const { roots, inventory } = this.#options;
    const leased = new Set(roots.leased());
    for (const manifest of [...leased]) {
      const chunks = await inventory.chunksOf(manifest);
      if (chunks === null) return null;
      for (const chunk of chunks) leased.add(chunk);
    }
    return leased;
  }
}
