import { crc32c } from '../base/crc.ts';
import { CodedError } from '../base/errors.ts';
import { MIB } from '../base/limits.ts';
import { StateDamage } from './damage.ts';
import { type Database, type Operation, writeBatch } from './database.ts';
import { decodeMark, encodeDigest, encodeHead, encodeLink, encodeMark, type Head } from './head.ts';
import {
  HEAD_KEY,
  linkKey,
  ROW_RANGE,
  STREAM_HEAD_RANGE,
  STREAM_RANGE,
  STREAMS_KEY,
  streamHeadKey,
  streamOfChunk,
  withoutPrefix,
} from './keys.ts';
import { RowIndex } from './row-index.ts';
import type { AppliedMark, SnapshotInstall } from './state-store.ts';
import { extendByChunk } from './stream-checker.ts';
import {
  decodeStreamHead,
  emptyStream,
  encodeStreamHead,
  headBeforeFirst,
  type StreamHead,
  StreamIndex,
} from './stream-index.ts';
import { FrameReader, type Item } from './transfer.ts';
import { valueChecksum, wrapValue } from './value.ts';

const BATCH_BYTES = 1 * MIB;

/** Activates or removes the new state directory. */
export interface InstallTarget {
  checkSpace(): Promise<void>;
  commit(state: {
    readonly head: Head;
    readonly rows: RowIndex;
    readonly streams: StreamIndex;
  }): Promise<void>;
  abort(): Promise<void>;
}

/** Writes a received copy of the state into a new database. */
export class Install implements SnapshotInstall {
  readonly #database: Database;
  readonly #end: InstallTarget;
  readonly #reader = new FrameReader();
  readonly #rows = new RowIndex();
  readonly #streams = new StreamIndex();
  /** The stream being received. */
  #stream: { readonly name: string; readonly head: StreamHead } | null = null;
  /** Trimmed streams without received records yet. */
  readonly #trimmedHeads = new Map<string, StreamHead>();
  #mark: AppliedMark | null = null;
  #operations: Operation[] = [];
  #operationBytes = 0;
  #committing: Promise<void> = Promise.resolve();
  #ended = false;

  constructor(database: Database, end: InstallTarget) {
    this.#database = database;
    this.#end = end;
  }

  get complete(): boolean {
    return this.#reader.complete && this.#mark !== null;
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#checkOpen();
    for (const item of this.#reader.read(chunk)) this.#take(item);
    if (this.#operationBytes < BATCH_BYTES) return;
    await this.#end.checkSpace();
    await this.#writeOperations();
  }

  async commit(): Promise<AppliedMark> {
    this.#checkOpen();
    const mark = this.#mark;
    if (!this.complete || mark === null)
      throw new StateDamage('transfer', 'The copy of the state is incomplete.');
    const committing = this.#commit(mark);
    this.#committing = committing.then(
      () => undefined,
      () => undefined,
    );
    await committing;
    return mark;
  }

  /** Waits for a commit in progress, which cannot be undone. */
  async abort(): Promise<void> {
    await this.#committing;
    await this.#abortInstall();
  }

  async #abortInstall(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    await this.#end.abort();
  }

  async #commit(mark: AppliedMark): Promise<void> {
    try {
      await this.#swap(mark);
    } catch (error) {
      await this.#abortInstall();
      throw error;
    }
  }

  async #swap(mark: AppliedMark): Promise<void> {
    const chain = crc32c(encodeMark(mark));
    const link = { number: 1, firstIndex: 1, lastIndex: mark.index, chainBefore: 0, chain };
    const head: Head = { mark, batch: { number: 1, chain, oldestLink: 1 }, rows: this.#rows.digest };
    this.#closeStream();
    // These streams were trimmed completely; only their heads remain.
    for (const [name, head] of this.#trimmedHeads) this.#putHead(name, head);
    this.#put(STREAMS_KEY, encodeDigest(this.#streams.digest));
    this.#put(linkKey(1), encodeLink(link));
    this.#put(HEAD_KEY, encodeHead(head));
    await this.#writeOperations();
    await this.#end.commit({ head, rows: this.#rows, streams: this.#streams });
    this.#ended = true;
  }

  #checkOpen(): void {
    if (this.#ended) throw new StateDamage('transfer', 'The install has ended.');
  }

  #take(item: Item): void {
    if (item.kind === 'mark') {
      if (this.#mark !== null) throw new StateDamage('transfer', 'The copy of the state has two marks.');
      this.#mark = decodeMark(item.content);
      return;
    }
    if (isInRange(item.key, STREAM_HEAD_RANGE)) {
      this.#trimmedHeads.set(withoutPrefix(item.key), headBeforeFirst(decodeStreamHead(item.content)));
      return;
    }
    const isRow = isInRange(item.key, ROW_RANGE);
    if (!isRow && !isInRange(item.key, STREAM_RANGE)) {
      throw new StateDamage(
        'transfer',
        `The copy of the state has an invalid key: ${JSON.stringify(item.key)}.`,
      );
    }
    const value = this.#put(item.key, item.content);
    if (isRow) this.#rows.put(withoutPrefix(item.key), valueChecksum(value));
    else this.#takeChunk(item.key, item.content);
  }

  #takeChunk(key: string, content: Buffer): void {
    const name = streamOfChunk(key);
    if (this.#stream?.name !== name) this.#closeStream();
    const head = this.#stream?.head ?? this.#trimmedHeads.get(name) ?? emptyStream;
    this.#trimmedHeads.delete(name);
    this.#stream = { name, head: extendByChunk(name, head, key, content) };
  }

  #closeStream(): void {
    if (this.#stream === null) return;
    const { name, head } = this.#stream;
    this.#putHead(name, head);
    this.#stream = null;
  }

  #putHead(name: string, head: StreamHead): void {
    this.#streams.put(name, this.#put(streamHeadKey(name), encodeStreamHead(head)));
  }

  #put(key: string, content: Uint8Array): Buffer {
    const value = wrapValue(key, content);
    this.#operations.push({ type: 'put', key, value });
    this.#operationBytes += key.length + value.length;
    return value;
  }

  async #writeOperations(): Promise<void> {
    const operations = this.#operations;
    this.#operations = [];
    this.#operationBytes = 0;
    if (operations.length === 0) return;
    try {
      await writeBatch(this.#database, operations);
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      throw new CodedError('DISK_FAILED', `The copy of the state could not be written: ${text}`, {
        cause: error,
      });
    }
  }
}

function isInRange(key: string, range: { readonly gte: string; readonly lt: string }): boolean {
  return key >= range.gte && key < range.lt;
}
