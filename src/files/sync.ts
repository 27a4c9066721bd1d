import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { inSlices } from '../base/slices.ts';
import type { ChunkAddress } from '../protocol/manifest.ts';
import type { Completeness } from './chunk-requests.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { Inventory } from './inventory.ts';
import type { FilePeers } from './ports.ts';
import type { ChunkReader } from './reader.ts';

export const syncPauses = {
  /** While all chunks are here. */
  idleMs: 500,
  /** After a round with missing chunks. */
  missingMs: 2_000,
  /** After a round in which no voter had the missing chunks. */
  goneMs: 10_000,
  /** Before new chunks are fetched, since the uploading node is usually sending them. */
  settleMs: 1_000,
} as const;

export interface SyncOptions {
  readonly store: Pick<ChunkStore, 'has'>;
  readonly inventory: Inventory;
  readonly peers: FilePeers;
  readonly reader: ChunkReader;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What a round could not fetch. */
interface Round {
  readonly missing: Set<ChunkAddress>;
  readonly gone: Set<ChunkAddress>;
}

/** A node that has more manifests to fetch or read does not count what it lacks. */
const mostUncounted = 1_000;

/** Fetches all chunks that messages refer to and that this node lacks, after downtime, on a new disk, or after damage. */
export class Sync {
  readonly #options: SyncOptions;
  /** Number of chunks and manifests that the last round could not fetch. */
  #missing = 0;
  /** Number of chunks in the current fetch, and of manifests that wait for it. */
  #outstanding = 0;
  /** Missing chunks that no voter has. */
  #gone: ReadonlySet<ChunkAddress> = new Set();
  /** The settling time of new chunks is over. */
  #due = true;
  #warned = false;

  constructor(options: SyncOptions) {
    this.#options = options;
  }

  /** An estimate while chunks are being fetched. */
  get missing(): number {
    return Math.max(this.#missing, this.#outstanding);
  }

  /** Number of missing chunks that no voter has. Only disks of former members may still have them. */
  get gone(): number {
    return this.#gone.size;
  }

  isGone(address: ChunkAddress): boolean {
    return this.#gone.has(address) && !this.#options.store.has(address);
  }

  /** The next round fetches a chunk that was lost. */
  lost(address: ChunkAddress): void {
    this.#options.inventory.lost(address);
    this.#due = true;
  }

  async round(): Promise<number> {
    const { inventory } = this.#options;
    inventory.follow();
    if (!this.#due && inventory.uncounted.size > 0) {
      this.#due = true;
      return syncPauses.settleMs;
    }
    // The missing chunks may be those of a deleted file.
    if (this.#gone.size > 0) await inventory.release();
    const { missing, gone } = await this.#fetchMissing();
    this.#outstanding = 0;
    this.#gone = gone;
    this.#report(missing.size);
    this.#due = missing.size > 0;
    if (missing.size === 0) return syncPauses.idleMs;
    return missing.size === gone.size ? syncPauses.goneMs : syncPauses.missingMs;
  }

  /** Number of referenced chunks that are missing here, except those that no voter has; null without a majority, or while many manifests are unread. */
  async completeness(): Promise<Completeness> {
    const { inventory, peers } = this.#options;
    try {
      await peers.barrier();
    } catch {
      return null;
    }
    if (inventory.uncounted.size > mostUncounted + this.#gone.size || !(await inventory.catchUp()))
      return null;
    const missing = [...inventory.uncounted, ...(await inventory.lacking())];
    return missing.filter((address) => !this.#gone.has(address)).length;
  }

  async #fetchMissing(): Promise<Round> {
    const { inventory, clock } = this.#options;
    const round: Round = { missing: new Set(), gone: new Set() };
    for await (const slice of inSlices(await inventory.lacking(), clock)) await this.#fetch(slice, round);
    for await (const slice of inSlices([...inventory.uncounted], clock)) {
      // A manifest comes first: it lists the chunks.
      await this.#fetch(slice, round);
      await this.#fetch(await inventory.examine(slice), round);
    }
    return round;
  }

  async #fetch(addresses: readonly ChunkAddress[], round: Round): Promise<void> {
    const { store, inventory, reader } = this.#options;
    const wanted = addresses.filter((address) => !store.has(address));
    if (wanted.length === 0) return;
    this.#outstanding =
      inventory.uncounted.size + wanted.filter((each) => !inventory.uncounted.has(each)).length;
    const { missing, askedAll } = await reader.fetch(wanted);
    for (const address of missing) {
      round.missing.add(address);
      if (askedAll) round.gone.add(address);
    }
  }

  #report(missing: number): void {
    const { logger } = this.#options;
    if (missing > 0 && !this.#warned) {
      logger.warn({ missing, onNoNode: this.gone }, 'chunks of files are missing here');
    }
    if (missing === 0 && this.#warned) logger.info({}, 'all chunks of files are here again');
    this.#warned = missing > 0;
    this.#missing = missing;
  }
}
