import { KIB } from '../base/limits.ts';
import { CHUNK_RECORDS, COUNT_BYTES } from './chunk.ts';
import { streamOfChunk } from './keys.ts';
import type { Item } from './transfer.ts';

/** Less than a chunk may have, since reading one record decodes its whole chunk. */
const JOINED_BYTES = 8 * KIB;

/**
 * Joins the small chunks of a stream for a copy. In a chat, most have a single record, and storing a value costs the receiver far more than
 * its bytes.
 */
export class ChunkJoiner {
  /** Of the first waiting chunk. */
  #key = '';
  #stream = '';
  #waiting: Buffer[] = [];
  #records = 0;
  #bytes = COUNT_BYTES;

  /** Takes verified chunks in key order. Returns the earlier ones if this one cannot join them. */
  add(key: string, content: Buffer): Item | null {
    const stream = streamOfChunk(key);
    const records = content.readUInt32LE(0);
    const bytes = content.length - COUNT_BYTES;
    const fits =
      stream === this.#stream &&
      this.#records + records <= CHUNK_RECORDS &&
      this.#bytes + bytes <= JOINED_BYTES;
    const earlier = fits ? null : this.take();
    if (this.#waiting.length === 0) {
      this.#key = key;
      this.#stream = stream;
    }
    this.#waiting.push(content);
    this.#records += records;
    this.#bytes += bytes;
    return earlier;
  }

  /** The waiting chunks as one; null if there are none. */
  take(): Item | null {
    if (this.#waiting.length === 0) return null;
    const content = Buffer.allocUnsafe(this.#bytes);
    let at = content.writeUInt32LE(this.#records);
    for (const chunk of this.#waiting) at += chunk.copy(content, at, COUNT_BYTES);
    this.#waiting = [];
    this.#records = 0;
    this.#bytes = COUNT_BYTES;
    return { kind: 'value', key: this.#key, content };
  }
}
