import { CodedError } from '../base/errors.ts';
import { decodeChunk } from './chunk.ts';
import { StateDamage } from './damage.ts';
import { firstSequenceOf, streamOfChunk, withoutPrefix } from './keys.ts';
import {
  chainRecord,
  decodeStreamHead,
  emptyStream,
  headBeforeFirst,
  type StreamHead,
  StreamIndex,
} from './stream-index.ts';
import { unwrapValue } from './value.ts';
import type { Cursor } from './view.ts';

/**
 * Verifies the chunks of all streams, in key order. Throws `StateDamage` if a value is damaged or if a chunk, the end
 * of a stream or a whole stream is missing.
 */
export class StreamChecker {
  readonly #heads = new StreamIndex();
  /** Streams being deleted; their chunks are ignored. */
  readonly #dropped: ReadonlySet<string>;
  #stream: string | null = null;
  #reached: StreamHead = emptyStream;
  /** Number of streams with records that are not verified yet. */
  #remaining = 0;

  private constructor(dropped: ReadonlySet<string>) {
    this.#dropped = dropped;
  }

  static async begin(dropMarkers: Cursor): Promise<StreamChecker> {
    const dropped = new Set<string>();
    for await (const [key] of dropMarkers.entries()) dropped.add(withoutPrefix(key));
    return new StreamChecker(dropped);
  }

  /** Call it with every stored head, before the chunks. Throws UNAVAILABLE if the stream also has a drop marker: see the README. */
  expect(key: string, value: Buffer): StreamHead {
    const stream = withoutPrefix(key);
    if (this.#dropped.has(stream))
      throw new CodedError(
        'UNAVAILABLE',
        `The state cannot be copied until the interrupted deletion of ${stream} is complete.`,
      );
    const head = decodeStreamHead(unwrapValue(key, value));
    this.#heads.put(stream, value);
    if (head.first <= head.last) this.#remaining++;
    return head;
  }

  /** Verifies a chunk and returns its content, or null if its stream is being dropped. */
  take(key: string, value: Buffer): Buffer | null {
    const stream = streamOfChunk(key);
    if (this.#dropped.has(stream)) return null;
    if (stream !== this.#stream) this.#next(stream);
    const content = unwrapValue(key, value);
    this.#reached = extendByChunk(stream, this.#reached, key, content);
    return content;
  }

  end(): void {
    this.#next(null);
    if (this.#remaining > 0) throw new StateDamage('gap', `${this.#remaining} streams are missing.`);
  }

  #next(stream: string | null): void {
    if (this.#stream !== null) {
      checkEnd(this.#stream, this.#reached, this.#heads.headOf(this.#stream));
      this.#remaining--;
    }
    this.#stream = stream;
    this.#reached = headBeforeFirst(this.#heads.headOf(stream ?? ''));
  }
}

/** Returns `reached` extended by the records of a chunk. Throws if the chunk is not the next one. */
export function extendByChunk(stream: string, reached: StreamHead, key: string, content: Buffer): StreamHead {
  const first = firstSequenceOf(key);
  if (first !== reached.last + 1) {
    throw new StateDamage('gap', `Stream ${stream} has record ${first} instead of ${reached.last + 1}.`);
  }
  let head = reached;
  for (const { record } of decodeChunk(content, first)) head = chainRecord(head, record);
  return head;
}

export function checkEnd(stream: string, reached: StreamHead, expected: StreamHead): void {
  if (reached.last !== expected.last) {
    throw new StateDamage(
      'gap',
      `Stream ${stream} ends at record ${reached.last} instead of ${expected.last}.`,
    );
  }
  if (reached.chain !== expected.chain) {
    throw new StateDamage('value', `Stream ${stream} contains changed records.`);
  }
}
