import type { Clock } from '../base/clock.ts';
import type { StateStore, StreamRecord } from '../store/state-store.ts';

const tailRecords = 16;
const maxStreams = 1_024;
const keptMs = 2_000;

interface Tail {
  readonly end: StreamEnd;
  readonly records: Promise<readonly StreamRecord[]>;
}

/** The last record of a stream: its sequence, and its log index, which no other record has. */
export interface StreamEnd {
  readonly stream: string;
  readonly last: number;
  readonly lastIndex: number;
}

/** Reads the last records of a stream once for all its readers: after a failover, all members of a group have missed the same few. */
export class SharedTails {
  readonly #store: Pick<StateStore, 'readStream'>;
  readonly #clock: Clock;
  readonly #tails = new Map<string, Tail>();

  constructor(store: Pick<StateStore, 'readStream'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Like `StateStore.readStream`, for a range up to `end`. */
  async read(
    end: StreamEnd,
    range: { readonly from: number; readonly to: number; readonly limit: number },
  ): Promise<readonly StreamRecord[]> {
    const { from, to, limit } = range;
    const tail = from > end.last - tailRecords ? this.#tailOf(end) : null;
    if (tail === null) return await this.#store.readStream(end.stream, range);
    return (await tail.records).filter(({ sequence }) => sequence >= from && sequence <= to).slice(0, limit);
  }

  #tailOf(end: StreamEnd): Tail | null {
    const { stream, last, lastIndex } = end;
    const known = this.#tails.get(stream);
    if (known?.end.lastIndex === lastIndex) return known;
    if (known === undefined && this.#tails.size >= maxStreams) return null;
    if (this.#tails.size === 0) this.#clock.after(keptMs, () => this.#tails.clear());
    const range = { from: Math.max(1, last - tailRecords + 1), to: last, limit: tailRecords, fromEnd: true };
    const tail = { end, records: this.#store.readStream(stream, range) };
    this.#tails.set(stream, tail);
    tail.records.catch(() => this.#tails.delete(stream));
    return tail;
  }
}
