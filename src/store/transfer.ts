import { crc32c } from '../base/crc.ts';
import { KIB, MIB } from '../base/limits.ts';
import { StateDamage } from './damage.ts';
import { toUint8Array } from './value.ts';

/**
 * Format of a state copy sent to another node: the applied position, rows and stream chunks in key order, cut into
 * numbered frames with checksums. The last frame contains totals.
 */
export type Item =
  | { readonly kind: 'mark'; readonly content: Buffer }
  | { readonly kind: 'value'; readonly key: string; readonly content: Buffer };

const FRAME_BYTES = 64 * KIB;
const VERSION = 1;
/** version, kind, 2 zero bytes, order, checksum */
const FRAME_HEADER_BYTES = 12;
const DATA = 0;
const LAST = 1;
/** items (8), bytes (8), checksum of all payloads (4) */
const TOTALS_BYTES = 20;

const MARK = 1;
const VALUE = 2;
const ITEM_HEADER_BYTES = 9;
/** Maximum item size; limits the memory of the receiver. Well above any row or chunk. */
const ITEM_BYTES = 64 * MIB;

/** Encodes items as frames of at most `FRAME_BYTES`. */
export class FrameWriter {
  #frame = emptyFrame();
  #used = FRAME_HEADER_BYTES;
  #order = 0;
  #items = 0;
  #bytes = 0;
  #checksum = 0;

  /** Adds an item and returns the completed frames. */
  *add(item: Item): Generator<Uint8Array> {
    const key = Buffer.from(item.kind === 'mark' ? '' : item.key, 'utf8');
    const header = Buffer.allocUnsafe(ITEM_HEADER_BYTES);
    header.writeUInt8(item.kind === 'mark' ? MARK : VALUE, 0);
    header.writeUInt32LE(key.length, 1);
    header.writeUInt32LE(item.content.length, 5);
    this.#items++;
    for (const part of [header, key, item.content]) yield* this.#addBytes(part);
  }

  /** Returns the remaining data and the totals. */
  *end(): Generator<Uint8Array> {
    if (this.#used > FRAME_HEADER_BYTES) yield this.#close(DATA);
    this.#used += TOTALS_BYTES;
    this.#frame.writeDoubleLE(this.#items, FRAME_HEADER_BYTES);
    this.#frame.writeDoubleLE(this.#bytes, FRAME_HEADER_BYTES + 8);
    this.#frame.writeUInt32LE(this.#checksum, FRAME_HEADER_BYTES + 16);
    yield this.#close(LAST);
  }

  *#addBytes(bytes: Buffer): Generator<Uint8Array> {
    for (let at = 0; at < bytes.length;) {
      const taken = bytes.copy(this.#frame, this.#used, at);
      this.#used += taken;
      at += taken;
      if (this.#used === FRAME_BYTES) yield this.#close(DATA);
    }
  }

  #close(kind: number): Uint8Array {
    const frame = this.#frame.subarray(0, this.#used);
    frame.writeUInt8(VERSION, 0);
    frame.writeUInt8(kind, 1);
    frame.writeUInt16LE(0, 2);
    frame.writeUInt32LE(this.#order, 4);
    frame.writeUInt32LE(frameChecksum(frame), 8);
    if (kind === DATA) {
      this.#checksum = crc32c(frame, this.#checksum, FRAME_HEADER_BYTES);
      this.#bytes += frame.length - FRAME_HEADER_BYTES;
    }
    this.#order++;
    this.#frame = emptyFrame();
    this.#used = FRAME_HEADER_BYTES;
    return toUint8Array(frame);
  }
}

/** Decodes frames into items. Throws `StateDamage` (`transfer`, `version`). */
export class FrameReader {
  /** Start of an incomplete item. */
  #rest: Buffer = Buffer.alloc(0);
  #parts: Buffer[] = [];
  #partBytes = 0;
  #order = 0;
  #items = 0;
  #bytes = 0;
  #checksum = 0;
  #complete = false;

  get complete(): boolean {
    return this.#complete;
  }

  read(bytes: Uint8Array): readonly Item[] {
    const frame = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    if (this.#complete) throw damagedCopy('unexpected data after the last frame');
    if (frame.length < FRAME_HEADER_BYTES || frame.length > FRAME_BYTES)
      throw damagedCopy('a frame has a wrong size');
    if (frame.readUInt32LE(8) !== frameChecksum(frame))
      throw damagedCopy(`the checksum of frame ${this.#order} is wrong`);
    if (frame.readUInt8(0) !== VERSION)
      throw new StateDamage('version', 'The copy was made by a newer version.');
    if (frame.readUInt32LE(4) !== this.#order) throw damagedCopy(`frame ${this.#order} is missing`);
    this.#order++;
    const payload = frame.subarray(FRAME_HEADER_BYTES);
    if (frame.readUInt8(1) === LAST) {
      this.#checkTotals(payload);
      return [];
    }
    this.#checksum = crc32c(payload, this.#checksum);
    this.#bytes += payload.length;
    return this.#takeItems(payload);
  }

  #takeItems(payload: Buffer): readonly Item[] {
    this.#parts.push(payload);
    this.#partBytes += payload.length;
    const needed = this.#rest.length === 0 ? 0 : itemLength(this.#rest);
    if (this.#rest.length + this.#partBytes < needed) return [];
    let bytes = Buffer.concat([this.#rest, ...this.#parts]);
    this.#parts = [];
    this.#partBytes = 0;
    const items: Item[] = [];
    for (let length = itemLength(bytes); length <= bytes.length; length = itemLength(bytes)) {
      items.push(takeItem(bytes.subarray(0, length)));
      bytes = bytes.subarray(length);
    }
    this.#items += items.length;
    this.#rest = bytes;
    return items;
  }

  #checkTotals(totals: Buffer): void {
    const isAsSent =
      totals.length === TOTALS_BYTES &&
      this.#rest.length + this.#partBytes === 0 &&
      totals.readDoubleLE(0) === this.#items &&
      totals.readDoubleLE(8) === this.#bytes &&
      totals.readUInt32LE(16) === this.#checksum;
    if (!isAsSent) throw damagedCopy('the totals do not match');
    this.#complete = true;
  }
}

/** Returns the length of the first item, which may be incomplete; at least the header size. */
function itemLength(bytes: Buffer): number {
  if (bytes.length < ITEM_HEADER_BYTES) return ITEM_HEADER_BYTES;
  const length = ITEM_HEADER_BYTES + bytes.readUInt32LE(1) + bytes.readUInt32LE(5);
  if (length > ITEM_BYTES) throw damagedCopy('an item is too large');
  return length;
}

function takeItem(bytes: Buffer): Item {
  const keyEnd = ITEM_HEADER_BYTES + bytes.readUInt32LE(1);
  const content = bytes.subarray(keyEnd);
  const kind = bytes.readUInt8(0);
  if (kind === MARK) return { kind: 'mark', content };
  if (kind === VALUE)
    return { kind: 'value', key: bytes.toString('utf8', ITEM_HEADER_BYTES, keyEnd), content };
  throw new StateDamage('version', 'The copy holds an item of an unknown kind.');
}

function frameChecksum(frame: Buffer): number {
  return crc32c(frame, crc32c(frame, 0, 0, 8), FRAME_HEADER_BYTES);
}

function emptyFrame(): Buffer {
  return Buffer.allocUnsafeSlow(FRAME_BYTES);
}

function damagedCopy(text: string): StateDamage {
  return new StateDamage('transfer', `The copy of the state is damaged: ${text}.`);
}
