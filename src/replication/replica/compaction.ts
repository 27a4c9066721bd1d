import type { StateStore } from '../../store/state-store.ts';

export interface CompactionSettings {
  /** The log is compacted when it holds this many entries or payload bytes. */
  readonly entries: number;
  readonly bytes: number;
  /** Applied entries that are kept, so that slow followers need no snapshot. */
  readonly keepEntries: number;
}

export interface CompactionOptions {
  readonly settings: CompactionSettings;
  readonly store: Pick<StateStore, 'flush' | 'syncedIndex'>;
  readonly firstIndex: () => number;
  readonly appliedIndex: () => number;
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
    const { settings, firstIndex, appliedIndex } = this.#options;
    const applied = appliedIndex() - firstIndex() + 1;
    if (applied < settings.entries && this.#bytes < settings.bytes) return;
    const keep = Math.min(settings.keepEntries, Math.floor(applied / 2));
    if (applied - keep < 1) return;
    this.#isRunning = true;
    this.#compact(keep).then(
      () => {
        this.#isRunning = false;
      },
      (error) => this.#options.fatal(error),
    );
  }

  async #compact(keep: number): Promise<void> {
    const { store, firstIndex, compact } = this.#options;
    await store.flush();
    const index = store.syncedIndex - keep;
    this.#bytes = 0;
    if (index >= firstIndex()) await compact(index);
  }
}
