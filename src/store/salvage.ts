/** Rewrites a state whose streams are damaged, with placeholders for the records that cannot be read. Use it only on a copy. */
import { MIB } from '../base/limits.ts';
import { decodeChunk } from './chunk.ts';
import { StateDamage } from './damage.ts';
import { type Database, type Operation, readError, writeBatch } from './database.ts';
import { encodeDigest } from './head.ts';
import {
  chunkKey,
  firstSequenceOf,
  HEAD_KEY,
  LINK_RANGE,
  ROW_RANGE,
  STREAM_HEAD_RANGE,
  STREAMS_KEY,
  streamHeadKey,
  streamRange,
  withoutPrefix,
} from './keys.ts';
import { openDirectory, type StateOptions } from './open-generation.ts';
import { keepOnly, readPointer, unusedNumber } from './pointer.ts';
import { RecordList } from './record-list.ts';
import { isReplaceable } from './repair.ts';
import type { StreamRecord } from './state-store.ts';
import { extendByChunk } from './stream-checker.ts';
import { encodeStreamHead, headBeforeFirst, type StreamHead, type StreamIndex } from './stream-index.ts';
import { unwrapValue, wrapValue } from './value.ts';
import { verifyState } from './verify.ts';
import { inLargePages, onlyKey, readKeys, scan } from './view.ts';

/** Consecutive records that cannot be read. */
export interface Gap {
  readonly stream: string;
  readonly from: number;
  readonly to: number;
  /** The intact neighbours; undefined at the ends of the stream. */
  readonly before: StreamRecord | undefined;
  readonly after: StreamRecord | undefined;
}

export interface GapFiller {
  /** Gets every intact record before `fill` is called. */
  noteIntact(stream: string, record: StreamRecord): void;
  /** Yields each gap, in any order, with one record for each of its sequences. */
  fill(gaps: readonly Gap[]): Iterable<readonly [Gap, readonly Uint8Array[]]>;
}

const BATCH_BYTES = 4 * MIB;

/** Call `blankDamagedBlocks` first. Ignores the seal. Rejects with `StateDamage` if anything but chunks is lost. */
export async function salvageState(options: StateOptions, filler: GapFiller): Promise<void> {
  const pointer = await readPointer(options.disk);
  if (pointer === null) throw new StateDamage('pointer', 'The node has no state.');
  const source = await openDirectory(options, pointer.number, false);
  const number = await unusedNumber(options.disk);
  let target: Database | undefined;
  try {
    const { streams } = await verifyState(source, options.readRows);
    target = await openDirectory(options, number, true);
    await new Salvage(source, target, filler).run(streams);
  } catch (error) {
    throw readError(error);
  } finally {
    await target?.close();
    await source.close();
  }
  await keepOnly(options.disk, number);
}

class Salvage {
  readonly #source: Database;
  readonly #target: Database;
  readonly #filler: GapFiller;
  readonly #gaps: Gap[] = [];
  readonly #operations: Operation[] = [];
  #bytes = 0;

  constructor(source: Database, target: Database, filler: GapFiller) {
    this.#source = source;
    this.#target = target;
    this.#filler = filler;
  }

  async run(streams: StreamIndex): Promise<void> {
    for (const range of [onlyKey(HEAD_KEY), LINK_RANGE, ROW_RANGE, STREAM_HEAD_RANGE]) {
      for await (const [key, value] of scan(this.#source, range)) await this.#put(key, value);
    }
    for (const stream of (await readKeys(this.#source, STREAM_HEAD_RANGE)).map(withoutPrefix)) {
      await this.#copyStream(stream, streams.headOf(stream));
    }
    await this.#flush();
    for (const [{ stream, from }, records] of this.#filler.fill(this.#gaps)) {
      await writeBatch(this.#target, RecordList.of(records).chunks(stream, from));
    }
    for (const stream of new Set(this.#gaps.map((gap) => gap.stream))) await this.#renewHead(stream, streams);
    await this.#put(STREAMS_KEY, wrapValue(STREAMS_KEY, encodeDigest(streams.digest)));
    await this.#flush();
  }

  async #copyStream(stream: string, head: StreamHead): Promise<void> {
    let before: StreamRecord | undefined;
    const noteGapUpTo = (after: StreamRecord | undefined): void => {
      const from = before === undefined ? head.first : before.sequence + 1;
      const to = after === undefined ? head.last : after.sequence - 1;
      if (from <= to) this.#gaps.push({ stream, from, to, before, after });
    };
    // Damage can bring back chunks that were trimmed.
    const range = { gte: chunkKey(stream, head.first), lte: chunkKey(stream, head.last) };
    for await (const [key, value] of scan(this.#source, inLargePages(range))) {
      const records = recordsOf(key, value);
      if (records === null) continue;
      noteGapUpTo(records[0]);
      for (const record of records) this.#filler.noteIntact(stream, record);
      before = records.at(-1);
      await this.#put(key, value);
    }
    noteGapUpTo(undefined);
  }

  /** Its checksum covers the placeholders. */
  async #renewHead(stream: string, streams: StreamIndex): Promise<void> {
    let head = headBeforeFirst(streams.headOf(stream));
    for await (const [key, value] of scan(this.#target, inLargePages(streamRange(stream)))) {
      head = extendByChunk(stream, head, key, unwrapValue(key, value));
    }
    const value = wrapValue(streamHeadKey(stream), encodeStreamHead(head));
    streams.put(stream, value);
    await this.#put(streamHeadKey(stream), value);
  }

  async #put(key: string, value: Buffer): Promise<void> {
    this.#operations.push({ type: 'put', key, value });
    this.#bytes += key.length + value.length;
    if (this.#bytes >= BATCH_BYTES) await this.#flush();
  }

  #flush(): Promise<void> {
    this.#bytes = 0;
    return writeBatch(this.#target, this.#operations.splice(0));
  }
}

/** Null if the chunk is damaged. Its block can be intact, because a compaction copies damage under a new checksum. */
function recordsOf(key: string, value: Buffer): readonly StreamRecord[] | null {
  try {
    return decodeChunk(unwrapValue(key, value), firstSequenceOf(key));
  } catch (error) {
    if (isReplaceable(error)) return null;
    throw error;
  }
}
