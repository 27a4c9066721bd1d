import type { Clock } from '../base/clock.ts';
import { MIB } from '../base/limits.ts';
import type { StateStore, StreamRecord } from '../store/state-store.ts';
import { RecordPacer } from './record-pacer.ts';

export const blockRecords = 64;
export const maxBlocks = 1_024;
export const maxBytes = 16 * MIB;
export const keptMs = 2_000;

/** Consecutive records that begin after a multiple of `blockRecords`. */
interface Block {
  /** The highest sequence that was requested. */
  readonly last: number;
  readonly records: Promise<readonly StreamRecord[]>;
}

export interface SharedStream {
  readonly stream: string;
  /** Sequence of the last record. */
  readonly last: number;
  /** Differs from that of any dropped stream of the same name. */
  readonly identity: string;
}

/** Reads records once for all their readers: after a failover, all members of a group have missed the same ones. */
export class SharedReads {
  readonly #store: Pick<StateStore, 'readStream'>;
  readonly #clock: Clock;
  /** All readers of a block would otherwise go on in the same turn. */
  readonly #pacer: RecordPacer;
  readonly #blocks = new Map<string, Block>();
  /** Read since the blocks were last cleared. */
  #bytes = 0;

  constructor(store: Pick<StateStore, 'readStream'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
    this.#pacer = new RecordPacer(clock);
  }

  /** Like `StateStore.readStream`, for a range up to `source.last`. The result may end early, with its block. */
  async read(
    source: SharedStream,
    range: { readonly from: number; readonly to: number; readonly limit: number },
  ): Promise<readonly StreamRecord[]> {
    const { from, to, limit } = range;
    const block = this.#blockOf(source, from - ((from - 1) % blockRecords));
    if (block === null) return await this.#store.readStream(source.stream, range);
    const wanted = (await block.records).filter(({ sequence }) => sequence >= from && sequence <= to);
    return this.#pacer.pace(wanted.slice(0, limit));
  }

  /** Null if there is no room for it. */
  #blockOf(source: SharedStream, first: number): Block | null {
    const key = `${source.identity} ${first}`;
    const last = Math.min(source.last, first + blockRecords - 1);
    const known = this.#blocks.get(key);
    if (known !== undefined && known.last >= last) return known;
    if (known === undefined && (this.#blocks.size >= maxBlocks || this.#bytes >= maxBytes)) return null;
    if (this.#blocks.size === 0) this.#clock.after(keptMs, () => this.#clear());
    const block = { last, records: this.#extend(known, source.stream, first, last) };
    this.#blocks.set(key, block);
    block.records.catch(() => this.#blocks.delete(key));
    return block;
  }

  async #extend(
    known: Block | undefined,
    stream: string,
    first: number,
    last: number,
  ): Promise<readonly StreamRecord[]> {
    const older = known === undefined ? [] : await known.records;
    const from = (older.at(-1)?.sequence ?? first - 1) + 1;
    // Reading from the end saves the search for the first chunk.
    const newer = await this.#store.readStream(stream, {
      from,
      to: last,
      limit: blockRecords,
      fromEnd: true,
    });
    for (const { record } of newer) this.#bytes += record.length;
    return [...older, ...copyOf(newer)];
  }

  #clear(): void {
    this.#blocks.clear();
    this.#bytes = 0;
  }
}

/** A record from the store would keep its whole chunk in memory. */
function copyOf(records: readonly StreamRecord[]): readonly StreamRecord[] {
  const bytes = Buffer.concat(records.map(({ record }) => record));
  let end = 0;
  return records.map(({ sequence, record: { length } }) => {
    end += length;
    return { sequence, record: bytes.subarray(end - length, end) };
  });
}
