import type { ConfState, Entry, HardState, Snapshot, Storage } from '../../raft/index.ts';
import type { PackedLog } from './packed-log.ts';
import type { Spool } from './spool.ts';

/** The core's view of storage: the spool and the durable log, the configuration as of the applied index, and snapshots of the current state. */
export class LogView implements Storage {
  readonly #log: PackedLog;
  readonly #spool: Spool;
  readonly #initial: { readonly hardState: HardState; readonly confState: ConfState };
  readonly #snapshot: () => Snapshot;

  constructor(
    log: PackedLog,
    spool: Spool,
    initial: { readonly hardState: HardState; readonly confState: ConfState },
    snapshot: () => Snapshot,
  ) {
    this.#log = log;
    this.#spool = spool;
    this.#initial = initial;
    this.#snapshot = snapshot;
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return this.#initial;
  }

  entries(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    return (lo < this.#log.firstIndex() ? this.#spool : this.#log).entries(lo, hi, maxBytes);
  }

  term(index: number): number {
    return (index + 1 < this.#log.firstIndex() ? this.#spool : this.#log).term(index);
  }

  firstIndex(): number {
    return this.#spool.firstIndex(this.#log.firstIndex());
  }

  lastIndex(): number {
    return this.#log.lastIndex();
  }

  /**
   * The core's snapshot message only tells a peer to fetch the current state. It names the position just before the first entry, so a
   * peer that has already committed that far acknowledges it and fetches nothing.
   */
  snapshot(): Snapshot {
    const { meta, data } = this.#snapshot();
    const index = this.firstIndex() - 1;
    return { meta: { ...meta, index, term: this.term(index) }, data };
  }
}
