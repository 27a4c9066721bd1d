import { assert } from '../base/assert.ts';
import type { Clock } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import { CodedError } from '../base/errors.ts';
import { MIB } from '../base/limits.ts';
import type { Entry, HardState } from '../raft/types.ts';
import { LogDamage } from './damage.ts';
import type { LogStart, LogStore, LogWrite, RecoveredLog } from './log-store.ts';
import { type LogTail, type Recovery, recover, type SegmentInfo } from './recovery.ts';
import { salvageLog } from './salvage.ts';
import { SEAL_NAME, writeSeal } from './seal.ts';
import { SegmentWriter, segmentName } from './segment.ts';
import { WriteBatch } from './write-batch.ts';

export const SEGMENT_BYTES = 16 * MIB;
/** Batch size from which a new batch is started; limits the work of one fsync. */
const BATCH_BYTES = 4 * MIB;
/**
 * Limit for encoded but not yet durable data; beyond it, `append` rejects with BUSY. The engine's own limits are far
 * below.
 */
const QUEUE_BYTES = 128 * MIB;
const INITIAL_BUFFER_BYTES = 256 * 1024;
/** Larger buffers are not reused. */
const MAX_REUSED_BUFFER_BYTES = 2 * BATCH_BYTES;

export interface LogOptions {
  readonly disk: Disk;
  /** Log directory, relative to the data directory. */
  readonly directory: string;
  /** Size from which a new segment is started. */
  readonly segmentBytes?: number;
  /** Id of the data directory (a safe integer). The files of another log are refused. */
  readonly identity?: number;
  /**
   * Last applied entry of an intact state on this disk. A damaged log can be recovered if the state contains the lost
   * entries.
   */
  readonly applied?: LogStart | null;
  /** Required for `onLogWrite`, which is called after each write and fsync. */
  readonly clock?: Clock;
  readonly onLogWrite?: (batch: WriteFigures) => void;
}

export interface WriteFigures {
  /** Duration of write and fsync together. */
  readonly durationMs: number;
  readonly bytes: number;
  /** Number of `append` and `restart` calls that shared the fsync. */
  readonly calls: number;
}

/** Opens the log, or creates it. Rejects with `LogDamage` (DATA_DAMAGED) or DISK_FAILED. */
export async function openLog(options: LogOptions): Promise<LogStore> {
  const { disk, directory } = options;
  try {
    await disk.makeDirectory(directory);
    const { recovered, tail } = await recoverOrSalvage(options);
    const log = new DiskLog(options, recovered, tail);
    if (recovered.repaired !== null) await log.writeSalvaged(recovered);
    return log;
  } catch (error) {
    if (error instanceof CodedError) throw error;
    throw new CodedError('DISK_FAILED', `The log could not be opened: ${reason(error)}`, { cause: error });
  }
}

async function recoverOrSalvage(options: LogOptions): Promise<Recovery> {
  const { disk, directory, identity = null, applied = null } = options;
  const location = { disk, directory };
  try {
    return await recover(location, identity);
  } catch (error) {
    if (!(error instanceof LogDamage) || applied === null) throw error;
    const salvaged = await salvageLog(location, identity, applied, error);
    if (salvaged === null) throw error;
    return salvaged;
  }
}

/**
 * Fields such as `#lastIndex` and `#end` describe the log as it will be after all queued writes, so `append` can
 * encode records at once. Only `#pump`, which writes one batch after the other, waits for the disk.
 */
class DiskLog implements LogStore {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #identity: number;
  readonly #options: LogOptions;

  #recovered: RecoveredLog;
  #start: LogStart | null;
  #hardState: HardState;
  #lastIndex: number;
  #lastTerm: number;
  /** Ascending and consecutive; the next batch goes into the last segment. */
  readonly #segments: SegmentInfo[];
  #end: number;
  #chain: number;

  /** Oldest first; the first one is being written while `#pumping` is set. */
  readonly #batches: WriteBatch[] = [];
  #queuedBytes = 0;
  #pumping: Promise<void> | null = null;
  #writer: SegmentWriter | null = null;
  #writerSegment = 0;
  #removing: Promise<void> = Promise.resolve();
  /** At most two: one batch is encoded while another is written. */
  readonly #spareBuffers: Uint8Array[] = [];
  #sealPresent: boolean;
  #failure: CodedError | null = null;
  #closed = false;

  constructor(options: LogOptions, recovered: RecoveredLog, tail: LogTail) {
    this.#disk = options.disk;
    this.#directory = options.directory;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#identity = tail.identity;
    this.#options = options;
    this.#recovered = recovered;
    this.#start = recovered.start;
    this.#hardState = recovered.hardState;
    this.#lastIndex = tail.lastIndex;
    this.#lastTerm = tail.lastTerm;
    this.#segments = [...tail.segments];
    this.#end = tail.end;
    this.#chain = tail.chain;
    this.#sealPresent = tail.sealPresent;
  }

  /** The first write releases its entries to free memory. */
  get recovered(): RecoveredLog {
    return this.#recovered;
  }

  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  append(write: LogWrite): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== null) return Promise.reject(refusal);
    return new Promise((resolve, reject) => {
      const { hardState, entries } = write;
      this.#checkContinuity(entries);
      const pending = this.#batches.at(-1);
      if (hardState === null && entries.length === 0) {
        if (pending === undefined) resolve();
        else pending.waiters.push({ resolve, reject });
        return;
      }
      const batch = this.#currentBatch();
      const lengthBefore = batch.length;
      batch.mayBlock = write.mayBlock === true;
      batch.addWrite(write, this.#lastIndex);
      this.#hardState = hardState ?? this.#hardState;
      const last = entries.at(-1);
      if (last !== undefined) {
        this.#lastIndex = last.index;
        this.#lastTerm = last.term;
      }
      this.#queue(batch, lengthBefore, { resolve, reject });
    });
  }

  async restart(start: LogStart, keep: boolean): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== null) throw refusal;
    if (keep) {
      assert(start.index >= (this.#start?.index ?? 0), 'the log never starts earlier than it did');
      assert(start.index <= this.#lastIndex, 'a log that keeps its entries starts within them');
    } else {
      this.#lastIndex = start.index;
      this.#lastTerm = start.term;
    }
    this.#start = start;
    const batch = this.#newBatch(true, keep);
    await new Promise<void>((resolve, reject) => this.#queue(batch, 0, { resolve, reject }));
    this.#removeBelow(batch.position.segment, keep ? start.index : null);
  }

  /** Writes start and entries as one atomic batch, so that acknowledged entries are never partly lost. */
  async writeSalvaged({ start, entries }: RecoveredLog): Promise<void> {
    if (start === null) return;
    const restarted = this.restart(start, false);
    for (const batch of this.#batches) batch.isAtomic = true;
    await Promise.all([restarted, this.append({ hardState: null, entries })]);
    this.#recovered = { ...this.#recovered, entries };
  }

  async seal(): Promise<void> {
    // Writes the hard state again, so that it is at the end of the log if older records are damaged later (see
    // `salvage.ts`). An error is reported below.
    const needsSeal = !this.#sealPresent && this.#segments.length > 0;
    if (needsSeal) await this.append({ hardState: this.#hardState, entries: [] }).catch(() => undefined);
    await this.close();
    if (this.#failure !== null) throw this.#failure;
    const segment = this.#segments.at(-1);
    // Nothing was written since the log was opened, so the old seal is still valid.
    if (segment === undefined || this.#sealPresent) return;
    try {
      await writeSeal(this.#disk, this.#directory, {
        identity: this.#identity,
        segment: segment.number,
        end: this.#end,
        lastIndex: this.#lastIndex,
        lastTerm: this.#lastTerm,
        chain: this.#chain,
      });
    } catch (error) {
      throw this.#fail(error);
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#pumping;
    await this.#removing;
    const writer = this.#writer;
    this.#writer = null;
    if (writer === null) return;
    try {
      await writer.close();
    } catch (error) {
      this.#fail(error);
    }
  }

  #refusal(): CodedError | null {
    if (this.#failure !== null) return this.#failure;
    if (this.#closed) return new CodedError('UNAVAILABLE', 'The log is closed.');
    if (this.#queuedBytes > QUEUE_BYTES) return new CodedError('BUSY', 'Too much is waiting for the log.');
    return null;
  }

  /** Entries continue the log or replace its end, but never compacted entries (thesis §3.5). */
  #checkContinuity(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const start = this.#start;
    assert(start !== null, 'a log has a start before it has entries');
    assert(first.index > start.index, 'compacted entries are not replaced');
    assert(first.index <= this.#lastIndex + 1, 'entries join the log');
    for (let i = 1; i < entries.length; i++) {
      assert(entries[i]?.index === first.index + i, 'appended entries have consecutive indexes');
    }
  }

  /** Returns the batch for the next append. */
  #currentBatch(): WriteBatch {
    const pending = this.#batches.at(-1);
    if (pending?.closed === false && (pending.isAtomic || pending.length < BATCH_BYTES)) return pending;
    return this.#newBatch(this.#segments.length === 0 || this.#end >= this.#segmentBytes, true);
  }

  #newBatch(newSegment: boolean, keep: boolean): WriteBatch {
    const pending = this.#batches.at(-1);
    if (pending !== undefined) pending.closed = true;
    const number = (this.#segments.at(-1)?.number ?? 0) + (newSegment ? 1 : 0);
    const buffer = this.#spareBuffers.pop() ?? new Uint8Array(INITIAL_BUFFER_BYTES);
    const batch = new WriteBatch(
      { segment: number, offset: newSegment ? 0 : this.#end, chain: this.#chain },
      buffer,
    );
    if (newSegment) this.#beginSegment(batch, keep);
    return batch;
  }

  /** Starts a segment with a copy of the newest start and hard state, because older segments may be removed. */
  #beginSegment(batch: WriteBatch, keep: boolean): void {
    const number = batch.position.segment;
    const nextIndex = this.#lastIndex + 1;
    this.#segments.push({ number, nextIndex, bytes: 0 });
    batch.addSegment({ number, identity: this.#identity, nextIndex });
    if (this.#start !== null) batch.addStart({ ...this.#start, keep });
    batch.addHardState(this.#hardState);
  }

  #queue(batch: WriteBatch, lengthBefore: number, waiter: WriteBatch['waiters'][number]): void {
    if (this.#batches.at(-1) !== batch) this.#batches.push(batch);
    if (this.#recovered.entries.length > 0) this.#recovered = { ...this.#recovered, entries: [] };
    batch.waiters.push(waiter);
    this.#queuedBytes += batch.length - lengthBefore;
    this.#chain = batch.chain;
    this.#end = batch.position.offset + batch.length;
    // Start in a microtask, so that all appends of this turn share the first fsync.
    this.#pumping ??= Promise.resolve().then(() => this.#pump());
  }

  /** Writes the queued batches in order. Never rejects. */
  async #pump(): Promise<void> {
    for (let batch = this.#batches[0]; batch !== undefined; batch = this.#batches[0]) {
      batch.closed = true;
      try {
        const { clock, onLogWrite } = this.#options;
        const startMs = clock?.monotonicMs() ?? 0;
        await this.#write(batch);
        if (clock !== undefined) {
          const durationMs = clock.monotonicMs() - startMs;
          onLogWrite?.({ durationMs, bytes: batch.length, calls: batch.waiters.length });
        }
      } catch (error) {
        this.#fail(error);
        break;
      }
      this.#batches.shift();
      this.#queuedBytes -= batch.length;
      if (batch.buffer.length <= MAX_REUSED_BUFFER_BYTES && this.#spareBuffers.length < 2)
        this.#spareBuffers.push(batch.buffer);
      for (const waiter of batch.waiters) waiter.resolve();
    }
    this.#pumping = null;
  }

  async #write(batch: WriteBatch): Promise<void> {
    if (this.#sealPresent) {
      await this.#disk.remove(`${this.#directory}/${SEAL_NAME}`);
      await this.#disk.syncDirectory(this.#directory);
      this.#sealPresent = false;
    }
    const { segment, offset } = batch.position;
    if (batch.isAtomic) await this.#disk.replace(`${this.#directory}/${segmentName(segment)}`, batch.content);
    else {
      const writer = await this.#openWriter(segment, offset);
      await writer.append(batch.content, offset, batch.mayBlock);
      if (offset === 0) await this.#disk.syncDirectory(this.#directory);
    }
    const info = this.#segments.find(({ number }) => number === segment);
    if (info !== undefined) info.bytes = offset + batch.length;
  }

  async #openWriter(segment: number, offset: number): Promise<SegmentWriter> {
    if (this.#writer !== null && this.#writerSegment === segment) return this.#writer;
    await this.#writer?.close();
    this.#writer = null;
    const path = `${this.#directory}/${segmentName(segment)}`;
    this.#writer = await SegmentWriter.open(this.#disk, path, offset, this.#segmentBytes);
    this.#writerSegment = segment;
    return this.#writer;
  }

  /** Removes old segments in the background. Each removal is durable before the next, so that no gap can appear. */
  #removeBelow(segment: number, startIndex: number | null): void {
    const applied = (next: SegmentInfo): boolean => startIndex === null || next.nextIndex <= startIndex + 1;
    const removed: number[] = [];
    for (;;) {
      const [first, next] = this.#segments;
      if (first === undefined || next === undefined || first.number >= segment || !applied(next)) break;
      removed.push(first.number);
      this.#segments.shift();
    }
    this.#removing = this.#removing.then(async () => {
      try {
        for (const number of removed) {
          if (this.#failure !== null) return;
          await this.#disk.remove(`${this.#directory}/${segmentName(number)}`);
          await this.#disk.syncDirectory(this.#directory);
        }
      } catch (error) {
        this.#fail(error);
      }
    });
  }

  /** Fails all pending and future calls: after a failed write or fsync, later data may not be durable. */
  #fail(error: unknown): CodedError {
    this.#failure ??= new CodedError('DISK_FAILED', `The log could not be written: ${reason(error)}`, {
      cause: error,
    });
    const failure = this.#failure;
    for (const batch of this.#batches.splice(0)) {
      for (const waiter of batch.waiters) waiter.reject(failure);
    }
    return failure;
  }
}

function reason(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
