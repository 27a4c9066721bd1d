/**
 * Removes chunks that no message or upload refers to.
 *
 * Invariant: a removal requires a state that has caught up with the log, and that the manifests of all its messages were read. A chunk of an
 * upload counts as held only where its lease is applied and its manifest is stored (`ClusterHoldings.holdings`). Such a manifest is read before
 * each removal, so no chunk that counts is removed.
 */

import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { inSlices } from '../base/slices.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { Inventory } from './inventory.ts';
import type { FilePeers, FileRoots } from './ports.ts';
import { ProtectedChunks } from './protected-chunks.ts';
import type { ChunkReader } from './reader.ts';

export const collectEveryMs = 10 * 60_000;

export interface CollectorOptions {
  readonly store: ChunkStore;
  readonly roots: FileRoots;
  readonly inventory: Inventory;
  readonly reader: ChunkReader;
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
    const { store, roots, inventory, reader, clock } = this.#options;
    const kept = new ProtectedChunks(store, reader);
    const atStart = roots.additions;
    let seen = -1;
    for await (const slice of inSlices(store.addresses(), clock)) {
      for (const address of slice.filter((each) => !inventory.needs(each))) {
        while (seen !== roots.additions || kept.isOutdated) {
          seen = roots.additions;
          if (roots.addedSince(atStart) === null || !(await inventory.catchUp())) return;
          if (!(await this.#protect(kept))) return;
        }
        // Nothing may be awaited from here to the removal.
        if (kept.has(address) || inventory.needs(address)) continue;
        if (!inventory.isCompleteWith(kept.manifests) || this.#holds > 0) return;
        await store.remove(address);
        this.#collected += 1;
      }
    }
  }

  /** False if the chunks of a sent file are unknown. Skips uploads without a manifest: full disks may never have stored it. */
  async #protect(kept: ProtectedChunks): Promise<boolean> {
    const { roots, inventory, logger } = this.#options;
    for (const manifest of [...inventory.uncounted]) {
      if (await kept.add(manifest)) continue;
      logger.warn({ manifest }, 'no chunks are removed while the manifest of a file is on no reachable node');
      return false;
    }
    for (const manifest of [...roots.leased()]) await kept.add(manifest);
    await kept.addArrived();
    return true;
  }
}
