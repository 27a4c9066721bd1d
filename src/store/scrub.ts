import type { Clock, Timer } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import { KIB } from '../base/limits.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { StateDamage } from './damage.ts';
import type { Generation } from './generation.ts';
import {
  chunkKey,
  dropKey,
  ROW_RANGE,
  STREAM_HEAD_RANGE,
  STREAM_RANGE,
  streamHeadKey,
  streamRange,
  withoutPrefix,
} from './keys.ts';
import { stateDirectory } from './pointer.ts';
import { Reclaimer } from './reclaimer.ts';
import { checkEnd, extendByChunk } from './stream-checker.ts';
import { decodeStreamHead, emptyStream, headBeforeFirst, type StreamHead } from './stream-index.ts';
import { damagedBlocks, tablesIn } from './table-blocks.ts';
import { unwrapValue } from './value.ts';
import { onlyKey, openView, readKeys, scan } from './view.ts';

/** At most 1 MiB/s, so that other work is not disturbed. */
const STEP_BYTES = 256 * KIB;
const STEP_MS = 250;
/** After a step that has read little: most conversations are short, and most chunks hold one message. */
const MIN_PAUSE_MS = 25;
const STEP_VALUES = 64;
/** Pause after a step, as a multiple of its duration: the scrub slows down on a busy node. */
const PAUSE_FACTOR = 50;
const MAX_PAUSE_MS = 10_000;
/** Delay before the first pass and between passes. */
const FIRST_PASS_DELAY_MS = 30_000;
const PASS_INTERVAL_MS = 6 * 3_600_000;

type ScrubPosition =
  /** Comes first, because reading a damaged table through `level` can abort the process. Null: not listed yet. */
  | { readonly kind: 'tables'; readonly left: readonly string[] | null }
  /** Reads rows after this key. */
  | { readonly kind: 'rows'; readonly after: string }
  /** Finds the first stream after this name. */
  | { readonly kind: 'between'; readonly after: string }
  | { readonly kind: 'stream'; readonly stream: string; readonly reached: StreamHead }
  | { readonly kind: 'done' };

interface Step {
  readonly position: ScrubPosition;
  readonly bytes: number;
  /** All chunks below this key have been read. */
  readonly passedKey?: string;
}

const firstPosition: ScrubPosition = { kind: 'tables', left: null };

export interface ScrubOptions {
  readonly clock: Clock;
  readonly disk: Pick<Disk, 'space' | 'list' | 'read'>;
  readonly generation: () => Generation;
  /** Called when a read fails. */
  readonly onError: (error: unknown) => void;
}

/** Reads all tables, rows and records again, in small steps, to find damage before the data is needed. */
export class Scrub {
  readonly #options: ScrubOptions;
  #generation: Generation | null = null;
  #position: ScrubPosition = firstPosition;
  #reclaimer: Reclaimer | null = null;
  #timer: Timer | null = null;
  #stepping: Promise<void> = Promise.resolve();
  #stopped = false;
  passes = 0;

  constructor(options: ScrubOptions) {
    this.#options = options;
    this.#later(FIRST_PASS_DELAY_MS);
  }

  /** Resolves when no read is in progress. */
  stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    return this.#stepping;
  }

  #later(delayMs: number): void {
    if (this.#stopped) return;
    this.#timer = this.#options.clock.after(delayMs, () => {
      this.#stepping = this.#step();
    });
  }

  /** Never rejects. */
  async #step(): Promise<void> {
    const { clock, disk, generation: current } = this.#options;
    const startMs = clock.monotonicMs();
    const generation = current();
    if (generation !== this.#generation) this.#position = firstPosition;
    this.#generation = generation;
    if (this.#position === firstPosition) this.#reclaimer = new Reclaimer(disk);
    const release = generation.hold();
    let paceMs = 0;
    try {
      const { position, bytes, passedKey } = await advance(disk, generation, this.#position);
      if (passedKey !== undefined) await this.#reclaimer?.passed(generation.database, passedKey, bytes);
      this.#position = position;
      paceMs = (STEP_MS * bytes) / STEP_BYTES;
    } catch (error) {
      this.#position = { kind: 'done' };
      this.#options.onError(error);
    } finally {
      release();
    }
    const restMs = Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * (clock.monotonicMs() - startMs));
    if (this.#position.kind !== 'done') return this.#later(Math.max(MIN_PAUSE_MS, paceMs, restMs));
    this.passes++;
    this.#position = firstPosition;
    this.#later(PASS_INTERVAL_MS);
  }
}

async function advance(
  disk: ScrubOptions['disk'],
  generation: Generation,
  position: ScrubPosition,
): Promise<Step> {
  switch (position.kind) {
    case 'tables':
      return (
        (await readTable(disk, generation, position.left)) ?? (await readRows(generation, ROW_RANGE.gte))
      );
    case 'rows':
      return await readRows(generation, position.after);
    case 'between':
      return await findStream(generation, position.after);
    case 'stream':
      return await readChunks(generation, position.stream, position.reached);
    case 'done':
      return { position, bytes: 0 };
    default:
      return position satisfies never;
  }
}

/** Null after the last one. */
async function readTable(
  disk: ScrubOptions['disk'],
  { number }: Generation,
  tables: readonly string[] | null,
): Promise<Step | null> {
  const [path, ...left] = tables ?? (await tablesIn(disk, stateDirectory(number)));
  if (path === undefined) return null;
  // A compaction may have removed it.
  const table = (await disk.read(path).catch(asDamage)) ?? new Uint8Array(0);
  const [block] = damagedBlocks(table);
  if (block !== undefined)
    throw new StateDamage('database', `${path} has a damaged block at offset ${block.start}.`);
  return { position: { kind: 'tables', left }, bytes: table.length };
}

/** An unreadable sector is damage too. */
function asDamage(error: Error): never {
  throw errorCodeOf(error.cause) === 'EIO'
    ? new StateDamage('database', error.message, { cause: error })
    : error;
}

async function readRows({ database }: Generation, after: string): Promise<Step> {
  let bytes = 0;
  let last = after;
  const range = { gt: after, lt: ROW_RANGE.lt, limit: 16 * STEP_VALUES };
  for await (const [key, value] of scan(database, range)) {
    unwrapValue(key, value);
    last = key;
    bytes += value.length;
    if (bytes >= STEP_BYTES) break;
  }
  if (last === after) return { position: { kind: 'between', after: STREAM_HEAD_RANGE.gte }, bytes };
  return { position: { kind: 'rows', after: last }, bytes };
}

async function findStream({ database }: Generation, after: string): Promise<Step> {
  const [key] = await readKeys(database, { gt: after, lt: STREAM_HEAD_RANGE.lt, limit: 1 });
  if (key === undefined) return { position: { kind: 'done' }, bytes: 0, passedKey: STREAM_RANGE.lt };
  return { position: { kind: 'stream', stream: withoutPrefix(key), reached: emptyStream }, bytes: 0 };
}

async function readChunks({ database }: Generation, stream: string, from: StreamHead): Promise<Step> {
  const headKey = streamHeadKey(stream);
  const next = { kind: 'between', after: headKey } as const;
  const view = openView(database, {
    head: onlyKey(headKey),
    dropMarker: onlyKey(dropKey(stream)),
    chunks: { gte: chunkKey(stream, from.last + 1), lt: streamRange(stream).lt, limit: STEP_VALUES },
  });
  try {
    const stored = await view.head.first();
    const marker = await view.dropMarker.first();
    if (stored === undefined || marker !== undefined) return { position: next, bytes: 0 };
    const head = decodeStreamHead(unwrapValue(...stored));
    // The stream may have been trimmed since the last step.
    let reached = from.last + 1 < head.first ? headBeforeFirst(head) : from;
    let bytes = 0;
    for await (const [key, chunk] of view.chunks.entries(16)) {
      reached = extendByChunk(stream, reached, key, unwrapValue(key, chunk));
      bytes += key.length + chunk.length;
      if (bytes >= STEP_BYTES) break;
    }
    const passedKey = chunkKey(stream, reached.last + 1);
    if (reached.last < head.last && reached.last > from.last && bytes > 0)
      return { position: { kind: 'stream', stream, reached }, bytes, passedKey };
    checkEnd(stream, reached, head);
    return { position: next, bytes, passedKey };
  } finally {
    await view.close();
  }
}
