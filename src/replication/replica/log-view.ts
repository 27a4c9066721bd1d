import type { ConfState, Entry, HardState, Snapshot, Storage } from '../../raft/index.ts';
import type { PackedLog } from './packed-log.ts';

/** The core's view of storage: the durable log, the configuration as of the applied index, and snapshots of the current state. */
export class LogView implements Storage {
  readonly #log: PackedLog;
  readonly #initial: { readonly hardState: HardState; readonly confState: ConfState };
  readonly #snapshot: () => Snapshot;

  constructor(
    log: PackedLog,
    initial: { readonly hardState: HardState; readonly confState: ConfState },
    snapshot: () => Snapshot,
  ) {
    this.#log = log;
    this.#initial = initial;
    this.#snapshot = snapshot;
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return this.#initial;
  }

  entries(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    return this.#log.entries(lo, hi, maxBytes);
  }

  term(index: number): number {
    return this.#log.term(index);
  }

  firstIndex(): number {
    return this.#log.firstIndex();
  }

  lastIndex(): number {
    return this.#log.lastIndex();
  }

  snapshot(): Snapshot {
    return this.#snapshot();
  }
}
