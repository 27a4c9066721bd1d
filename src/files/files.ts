import type { Clock } from '../base/clock.ts';
import { defaultSettings } from '../base/config.ts';
import type { Disk } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/prng.ts';
import type { ChunkAddress } from '../protocol/manifest.ts';
import { type Completeness, decodeCompleteness } from './chunk-requests.ts';
import { ChunkStore } from './chunk-store.ts';
import { Collector, collectEveryMs } from './collector.ts';
import { DiskReserve } from './disk-reserve.ts';
import { ClusterHoldings } from './holdings.ts';
import { Inventory } from './inventory.ts';
import { PeerRequests } from './peer-requests.ts';
import { PeriodicTask } from './periodic-task.ts';
import type { FilePeers, FileRoots } from './ports.ts';
import { ChunkReader } from './reader.ts';
import { Readiness } from './readiness.ts';
import { RequestHandler } from './request-handler.ts';
import { Scrubber } from './scrubber.ts';
import { Sync, syncPauses } from './sync.ts';

export interface FilesOptions {
  readonly disk: Disk;
  readonly roots: FileRoots;
  readonly peers: FilePeers;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Defaults: `defaultSettings.files`. */
  readonly scrubBytesPerSecond?: number;
  readonly reserveBytes?: number;
}

export interface FilesStatus {
  /** Stored chunks and manifests. */
  readonly chunks: number;
  /** Referenced chunks that are missing here. */
  readonly missing: number;
  /** Missing chunks that no voter has. */
  readonly gone: number;
  /** Sent files that were not looked at since the start. `missing` and `gone` do not cover them. */
  readonly unchecked: number;
  /** Counters since the start. */
  readonly damaged: number;
  readonly fetched: number;
  readonly collected: number;
  readonly scrubbed: number;
}

/** Delays the first scrub after a restart. */
const scrubDelayMs = 30_000;
/** The first n lost chunks are logged, and then every nth. */
const loggedLosses = 100;

export async function openFiles(options: FilesOptions): Promise<Files> {
  let files: Files | null = null;
  const { disk, clock, reserveBytes = defaultSettings.files.reserveBytes } = options;
  const reserve = new DiskReserve(disk, clock, reserveBytes);
  const hasFreeSpace = (): Promise<boolean> => reserve.hasFreeSpace();
  const store = await ChunkStore.open({ disk, hasFreeSpace, onLost: (address) => files?.lost(address) });
  files = new Files(options, store);
  return files;
}

/** The files of one node: chunks for uploads and downloads, requests of other nodes, and background work. */
export class Files {
  readonly holdings: ClusterHoldings;
  readonly reader: ChunkReader;
  readonly #self: number;
  readonly #logger: Logger;
  readonly #store: ChunkStore;
  readonly #requests: PeerRequests;
  readonly #handler: RequestHandler;
  readonly #inventory: Inventory;
  readonly #sync: Sync;
  readonly #collector: Collector;
  readonly #scrubber: Scrubber;
  readonly #readiness: Readiness;
  readonly #rounds: {
    readonly inventory: PeriodicTask;
    readonly sync: PeriodicTask;
    readonly collect: PeriodicTask;
    readonly scrub: PeriodicTask;
  };
  #damaged = 0;
  #fetched = 0;

  constructor(options: FilesOptions, store: ChunkStore) {
    const { roots, peers, clock, random, logger } = options;
    const requests = new PeerRequests(peers, clock);
    this.#self = peers.self;
    this.#logger = logger;
    this.#store = store;
    this.#requests = requests;
    const onFetched = (count: number): void => {
      this.#fetched += count;
    };
    const reader = new ChunkReader({ store, peers, requests, onFetched });
    this.reader = reader;
    this.holdings = new ClusterHoldings({ store, roots, reader, peers, requests, clock, logger });
    const inventory = new Inventory({ store, roots, clock, onBacklog: () => this.#rounds.inventory.wake() });
    this.#inventory = inventory;
    this.#sync = new Sync({ store, inventory, peers, reader, clock, logger });
    this.#handler = new RequestHandler({
      store,
      holdings: this.holdings,
      completeness: () => this.#sync.completeness(),
    });
    this.#collector = new Collector({ store, roots, inventory, reader, peers, clock, logger });
    const bytesPerSecond = options.scrubBytesPerSecond ?? defaultSettings.files.scrubBytesPerSecond;
    this.#scrubber = new Scrubber({ store, random, bytesPerSecond });
    this.#readiness = new Readiness(clock, (node) => this.missingAt(node));
    const rounds = (part: { round(): Promise<number> }): PeriodicTask =>
      new PeriodicTask({
        clock,
        run: () => part.round().catch((error: unknown) => logFailure(logger, error)),
      });
    this.#rounds = {
      inventory: rounds(inventory),
      sync: rounds(this.#sync),
      collect: rounds(this.#collector),
      scrub: rounds(this.#scrubber),
    };
  }

  /** Starts the background work. */
  start(): void {
    this.#rounds.inventory.start(syncPauses.settleMs);
    this.#rounds.sync.start(syncPauses.settleMs);
    this.#rounds.collect.start(collectEveryMs);
    this.#rounds.scrub.start(scrubDelayMs);
  }

  /** Stops the background work. */
  stop(): void {
    for (const rounds of Object.values(this.#rounds)) rounds.stop();
  }

  /** Answers a request of another node. */
  answer(request: Uint8Array): AsyncIterable<Uint8Array> {
    return this.#handler.handle(request);
  }

  /** Number of referenced chunks that a node lacks; null if unknown. It must be 0 before the node becomes a voter. */
  async missingAt(node: number): Promise<Completeness> {
    if (node === this.#self) return this.#sync.completeness();
    try {
      return decodeCompleteness(await this.#requests.askOne(node, { kind: 'complete' }));
    } catch {
      return null;
    }
  }

  /** Whether the node has all referenced chunks, as of the last second; null while that is requested. */
  hasEverything(node: number): boolean | null {
    return this.#readiness.hasEverything(node);
  }

  /** Whether no voter had this chunk when all were last asked. */
  isGone(address: ChunkAddress): boolean {
    return this.#sync.isGone(address);
  }

  /** Prevents the removal of chunks until the returned function is called, for readers of an earlier state. */
  hold(): () => void {
    return this.#collector.hold();
  }

  /** Removes unreferenced chunks now. */
  async collect(): Promise<void> {
    await this.#collector.round();
  }

  status(): FilesStatus {
    return {
      chunks: this.#store.count,
      missing: this.#sync.missing,
      gone: this.#sync.gone,
      unchecked: this.#inventory.countUnexamined(),
      damaged: this.#damaged,
      fetched: this.#fetched,
      collected: this.#collector.collected,
      scrubbed: this.#scrubber.checked,
    };
  }

  /** The store removed a damaged chunk. */
  lost(address: ChunkAddress): void {
    this.#damaged += 1;
    if (this.#damaged <= loggedLosses || this.#damaged % loggedLosses === 0)
      this.#logger.warn({ address, total: this.#damaged }, 'a chunk is damaged or missing on this disk');
    this.#sync.lost(address);
    this.#rounds.sync.wake();
  }
}

const retryMs = 10_000;

/** Returns when to try again. */
function logFailure(logger: Logger, error: unknown): number {
  const cause = error instanceof Error ? error.message : String(error);
  logger.error({ cause }, 'background work on files failed');
  return retryMs;
}
