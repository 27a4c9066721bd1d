import type { PeerStatus } from '../../raft/index.ts';
import type { StateStore } from '../../store/state-store.ts';

export interface CompactionSettings {
  /** The log is compacted when it holds this many entries or payload bytes. */
  readonly entries: number;
  readonly bytes: number;
  /** Applied entries that are kept, so that slow followers need no snapshot. */
  readonly keepEntries: number;
}

/** While a peer receives a snapshot or the entries after it, the log may grow by this factor. Otherwise that peer would need another one. */
const CATCH_UP_FACTOR = 4;

export interface CompactionOptions {
  readonly settings: CompactionSettings;
  readonly store: Pick<StateStore, 'flush' | 'syncedIndex'>;
  readonly firstIndex: () => number;
  readonly appliedIndex: () => number;
  readonly isSendingSnapshot: () => boolean;
  /** The other members and observers; empty unless this node leads. */
  readonly peers: () => readonly Pick<PeerStatus, 'state' | 'next'>[];
  readonly compact: (index: number) => Promise<void>;
  readonly fatal: (error: unknown) => void;
}

/** Compacts a log that has grown. Removes only entries whose effect is synced in the store. */
export class Compaction {
  readonly #options: CompactionOptions;
  #bytes: number;
  #isRunning = false;

  constructor(options: CompactionOptions, bytes: number) {
    this.#options = options;
    this.#bytes = bytes;
  }

  appended(bytes: number): void {
    this.#bytes += bytes;
  }

  check(): void {
    if (this.#isRunning) return;
    const { settings, firstIndex, appliedIndex, isSendingSnapshot } = this.#options;
    const applied = appliedIndex() - firstIndex() + 1;
    const fullness = Math.max(applied / settings.entries, this.#bytes / settings.bytes);
    const keep = Math.min(settings.keepEntries, Math.floor(applied / 2));
    if (fullness < 1 || applied - keep < 1) return;
    const mayWait = fullness < CATCH_UP_FACTOR;
    const sentIndex = mayWait ? this.#sentIndex() : Number.POSITIVE_INFINITY;
    if (mayWait && (isSendingSnapshot() || sentIndex < appliedIndex() - keep)) return;
    this.#isRunning = true;
    this.#compact(keep, sentIndex).then(
      () => {
        this.#isRunning = false;
      },
      (error) => this.#options.fatal(error),
    );
  }

  /** The log up to here was sent to all peers that are receiving entries. */
  #sentIndex(): number {
    const { peers, firstIndex } = this.#options;
    const receivers = peers().filter(({ state, next }) => state === 'replicate' && next >= firstIndex());
    return Math.min(...receivers.map(({ next }) => next - 1));
  }

  async #compact(keep: number, maxIndex: number): Promise<void> {
    const { store, firstIndex, compact } = this.#options;
    await store.flush();
    const index = Math.min(store.syncedIndex - keep, maxIndex);
    this.#bytes = 0;
    if (index >= firstIndex()) await compact(index);
  }
}
