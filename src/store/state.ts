import { assert } from '../base/assert.ts';
import type { Changes, StoredRows } from '../base/changes.ts';
import type { Clock, Timer } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import { CodedError } from '../base/errors.ts';
import { MIB } from '../base/limits.ts';
import { beginBatch, digestText, makeBatch } from './batch.ts';
import { encodeChunks } from './chunk-writer.ts';
import { StateDamage } from './damage.ts';
import { noteDamage } from './damage-note.ts';
import { type Database, isCorruption, readError, writeBatch } from './database.ts';
import { exportFrom } from './export.ts';
import { Generation } from './generation.ts';
import { Install } from './install.ts';
import { InstallSpace } from './install-space.ts';
import { createGeneration, openDirectory, openGeneration, type StateOptions } from './open-generation.ts';
import { PendingBatch } from './pending.ts';
import {
  keepOnly,
  type Pointer,
  readPointer,
  removeOtherStates,
  stateDirectory,
  unusedNumber,
  writePointer,
} from './pointer.ts';
import { RecordBuffers } from './record-list.ts';
import { Scrub } from './scrub.ts';
import { readThrough } from './staged-reader.ts';
import { writeSeal } from './state-seal.ts';
import type { AppliedMark, SnapshotInstall, StateStore, StateWatcher, StreamRecord } from './state-store.ts';
import { prepareTrims } from './stream-trim.ts';

/** Staged changes are written after this delay, or at once when they reach `BATCH_BYTES`. */
const FLUSH_DELAY_MS = 150;
const BATCH_BYTES = 1 * MIB;
/** Maximum number of concurrent exports; each one keeps the tables of its view on disk. */
const MAX_EXPORTS = 8;

export type { StateOptions };

/**
 * Opens and verifies the state, or creates it. Rejects with DATA_LOCKED, DISK_FAILED or `StateDamage` (DATA_DAMAGED).
 * After damage, `openReplacement` allows a new state to be built.
 */
export async function openState(options: StateOptions): Promise<StateStore> {
  const { disk } = options;
  await disk.makeDirectory('.');
  let pointer: Pointer | null = await readPointer(disk);
  if (pointer === null) {
    pointer = { number: 1, made: false };
    await writePointer(disk, pointer);
  }
  const generation = await openGeneration(options, pointer);
  await removeOtherStates(disk, pointer.number);
  return new LevelState(options, generation);
}

/**
 * Opens an empty state beside a damaged one, which it replaces when it first gets content. Until then the damaged files stay, and the next
 * start tries them again: all nodes may have the same damage, and an operator may be able to undo it.
 */
export async function openReplacement(options: StateOptions): Promise<StateStore> {
  const generation = await createGeneration(options, await unusedNumber(options.disk));
  return new LevelState(options, generation, true);
}

class LevelState implements StateStore {
  readonly #options: StateOptions;
  readonly #disk: Disk;
  readonly #clock: Clock;
  #generation: Generation;
  #mark: AppliedMark | null;
  /** Oldest first. The first batch is being written while `#writing` is set; only the last one accepts changes. */
  #queue: readonly PendingBatch[] = [];
  readonly #buffers = new RecordBuffers();
  #writing: Promise<void> | null = null;
  #timer: Timer | null = null;
  #failure: CodedError | null = null;
  #closed = false;
  /** Whether an install is in progress; at most one at a time. */
  #installing = false;
  #install: Install | null = null;
  readonly #installSpace: InstallSpace;
  #exports = 0;
  #replacing: Promise<void> = Promise.resolve();
  #watcher: StateWatcher | null = null;
  #scrub: Scrub | null = null;
  /** See `openReplacement`. */
  readonly #isReplacement: boolean;
  #takingOver: Promise<void> | null = null;

  constructor(options: StateOptions, generation: Generation, isReplacement = false) {
    this.#isReplacement = isReplacement;
    this.#options = options;
    this.#disk = options.disk;
    this.#clock = options.clock;
    this.#installSpace = new InstallSpace(options.disk, options.clock);
    this.#generation = generation;
    this.#mark = generation.head?.mark ?? null;
  }

  get mark(): AppliedMark | null {
    return this.#mark;
  }

  get syncedIndex(): number {
    return this.#generation.head?.mark.index ?? 0;
  }

  get pendingBytes(): number {
    return this.#queue.reduce((sum, pending) => sum + pending.bytes, 0);
  }

  stage(mark: AppliedMark, changes: Changes, checkpoint = false): void {
    this.#check();
    assert(mark.index > (this.#mark?.index ?? -1), 'groups are staged in log order');
    this.#mark = mark;
    let last = this.#queue.at(-1);
    if (last === undefined || last.closed || last.bytes >= BATCH_BYTES) {
      last = new PendingBatch(mark, this.#buffers.take());
      this.#queue = [...this.#queue, last];
    }
    last.add(mark, changes);
    last.checkpoint = checkpoint;
    if (checkpoint) last.closed = true;
    if (last.bytes >= BATCH_BYTES) this.#write();
    else this.#timer ??= this.#clock.after(FLUSH_DELAY_MS, () => this.#write());
  }

  async flush(): Promise<void> {
    this.#check();
    const last = this.#queue.at(-1);
    if (last === undefined) return;
    const written = new Promise<void>((resolve, reject) => last.waiters.push({ resolve, reject }));
    this.#write();
    await written;
  }

  async *rows(): StoredRows {
    await this.flush();
    try {
      yield* this.#generation.rowPages();
    } catch (error) {
      throw this.#reportReadError(error);
    }
  }

  async readStream(
    stream: string,
    range: { readonly from: number; readonly to: number; readonly limit: number; readonly fromEnd?: boolean },
  ): Promise<readonly StreamRecord[]> {
    this.#check();
    const release = this.#generation.hold();
    try {
      return await readThrough(this.#generation, this.#queue, stream, range);
    } catch (error) {
      throw this.#reportReadError(error);
    } finally {
      release();
    }
  }

  async exportSnapshot(): Promise<{
    readonly mark: AppliedMark;
    readonly chunks: AsyncIterable<Uint8Array>;
  }> {
    await this.flush();
    if (this.#exports >= MAX_EXPORTS)
      throw new CodedError('BUSY', 'Too many copies of the state are being read.');
    const generation = this.#generation;
    if (generation.head === null)
      throw new CodedError('UNAVAILABLE', 'The state is empty: there is nothing to copy.');
    const release = generation.hold();
    this.#exports++;
    const done = (): void => {
      this.#exports--;
      release();
    };
    return exportFrom(generation.database, done, (error) => this.#reportReadError(error));
  }

  async beginInstall(): Promise<SnapshotInstall> {
    this.#check();
    if (this.#installing) throw new CodedError('BUSY', 'Another copy is being installed.');
    this.#installing = true;
    try {
      const number = this.#generation.number + 1;
      if (this.#isReplacement) await this.#takeOver();
      await this.#replacing;
      await this.#disk.remove(stateDirectory(number));
      await this.#installSpace.begin();
      const database = await openDirectory(this.#options, number, true);
      this.#install = new Install(database, {
        checkSpace: () => this.#installSpace.check(),
        commit: (state) => this.#replace(new Generation(number, database, { ...state, dropped: [] })),
        abort: () => this.#abortInstall(number, database),
      });
      return this.#install;
    } catch (error) {
      this.#installing = false;
      throw error;
    }
  }

  watch(watcher: StateWatcher): void {
    this.#watcher = watcher;
    this.#scrub ??= new Scrub({
      clock: this.#clock,
      disk: this.#disk,
      generation: () => this.#generation,
      onError: (error) => this.#reportReadError(error),
    });
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    try {
      if (this.#failure === null) await this.flush();
    } finally {
      this.#closed = true;
      this.#timer?.cancel();
      await this.#writing;
      await this.#takingOver;
      await this.#scrub?.stop();
      await this.#install?.abort();
      await this.#generation.close();
      await this.#replacing;
    }
    if (this.#failure !== null) throw this.#failure;
    const { number, tables } = this.#generation;
    if (this.#isReplacement && this.#takingOver === null) await this.#disk.remove(stateDirectory(number));
    else await writeSeal(this.#disk, stateDirectory(number), tables);
  }

  /** Removes the damaged state first, since the disk may not hold two. */
  async #takeOver(): Promise<void> {
    this.#takingOver ??= keepOnly(this.#disk, this.#generation.number).catch(
      (error) => void this.#fail(error),
    );
    await this.#takingOver;
    this.#check();
  }

  #check(): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#closed) throw new CodedError('UNAVAILABLE', 'The state is closed.');
  }

  #write(): void {
    this.#timer?.cancel();
    this.#timer = null;
    // An empty queue must not start a write: it would end before `#writing` is assigned, and block all later ones.
    if (this.#queue.length > 0) this.#writing ??= this.#writeQueue();
  }

  /**
   * Writes the queued batches in order. Changes staged meanwhile wait for their timer unless a caller waits for them.
   */
  async #writeQueue(): Promise<void> {
    try {
      for (let pending = this.#queue[0]; pending !== undefined; pending = this.#queue[0]) {
        if (!this.#isDue(pending)) break;
        pending.closed = true;
        await this.#writePending(this.#generation, pending);
        this.#queue = this.#queue.slice(1);
        this.#buffers.release(pending.buffer);
        for (const waiter of pending.waiters) waiter.resolve();
      }
    } catch (error) {
      await this.#failWrite(error);
    } finally {
      this.#writing = null;
    }
  }

  /** A corrupt state would fail again after every start, so the next one must treat it as damaged. */
  async #failWrite(error: unknown): Promise<void> {
    try {
      if (isCorruption(error) || error instanceof StateDamage)
        await noteDamage(this.#disk, stateDirectory(this.#generation.number), String(error));
    } catch {
      // The error of the write is reported; the next start finds the damage again.
    }
    this.#fail(error);
  }

  #isDue(pending: PendingBatch): boolean {
    return (
      this.#timer === null ||
      this.#queue.length > 1 ||
      pending.waiters.length > 0 ||
      pending.bytes >= BATCH_BYTES
    );
  }

  async #writePending(generation: Generation, pending: PendingBatch): Promise<void> {
    if (this.#isReplacement) await this.#takeOver();
    const obsolete = await generation.sweeper.cancelReused(pending);
    const trims = await prepareTrims(generation.database, generation.streams, pending);
    const chunks = await encodeChunks(pending, trims, {
      isAllowed: () => this.#options.mayCompress?.(pending.mark) === true,
      pause: () => this.#pause(),
    });
    const batch = await beginBatch(generation.database, generation.rows, pending);
    const { operations, head, dropped } = makeBatch(
      pending,
      generation.head,
      generation,
      trims,
      obsolete,
      chunks,
    );
    const digest = digestText(generation);
    const startMs = this.#clock.monotonicMs();
    await writeBatch(generation.database, operations, batch);
    // A failed write of the sweeper may have torn the journal before this batch.
    if (this.#failure !== null) throw this.#failure;
    const durationMs = this.#clock.monotonicMs() - startMs;
    this.#options.onBatch?.({ durationMs, bytes: pending.bytes });
    generation.head = head;
    generation.sweeper.sweep(dropped, (error) => this.#failWrite(error));
    if (pending.checkpoint) this.#watcher?.digest(head.mark.index, digest);
  }

  /** Lets other work run, unless a full batch waits: that work would only stage more. */
  async #pause(): Promise<void> {
    const { defer } = this.#options;
    if (defer !== undefined && this.#queue.length <= 2) await new Promise<void>((resolve) => defer(resolve));
  }

  async #abortInstall(number: number, database: Database): Promise<void> {
    await database.close();
    await this.#disk.remove(stateDirectory(number));
    this.#install = null;
    this.#installing = false;
  }

  /** Activates an installed copy. */
  async #replace(next: Generation): Promise<void> {
    const mark = next.head?.mark ?? null;
    assert(mark !== null, 'an installed copy has a mark');
    // Otherwise damage that the sweeper finds in the old state could mark the new one as damaged.
    await this.#generation.sweeper.stop();
    await this.flush();
    await this.#disk.syncDirectory('.');
    try {
      await writePointer(this.#disk, { number: next.number, made: true });
    } catch (error) {
      throw this.#fail(error);
    }
    assert(
      (this.#mark?.index ?? 0) <= mark.index,
      'nothing newer than a copy is staged while it is installed',
    );
    await this.#writing;
    for (const pending of this.#queue) for (const waiter of pending.waiters) waiter.resolve();
    this.#queue = [];
    const old = this.#generation;
    this.#generation = next;
    this.#mark = mark;
    this.#install = null;
    this.#installing = false;
    this.#replacing = this.#remove(old);
  }

  /** Never rejects. */
  async #remove(old: Generation): Promise<void> {
    try {
      await old.retired();
      await old.close();
      await this.#disk.remove(stateDirectory(old.number));
      await this.#disk.syncDirectory('.');
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Converts a read error and reports damage to the watcher. */
  #reportReadError(error: unknown): CodedError {
    const failure = readError(error);
    if (failure instanceof StateDamage && !this.#closed) this.#watcher?.damaged(failure);
    return failure;
  }

  #fail(error: unknown): CodedError {
    if (this.#failure !== null) return this.#failure;
    const text = error instanceof Error ? error.message : String(error);
    const failure = new CodedError('DISK_FAILED', `The state could not be written: ${text}`, {
      cause: error,
    });
    this.#failure = failure;
    this.#timer?.cancel();
    for (const pending of this.#queue) for (const waiter of pending.waiters) waiter.reject(failure);
    this.#watcher?.failed(failure);
    return failure;
  }
}
