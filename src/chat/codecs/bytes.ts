/**
 * Binary encoding for the codecs: unsigned integers as LEB128, texts as UTF-8 after their length in bytes. The reader accepts only what the
 * writer produces, and throws `MalformedBytes` otherwise.
 */

import { KIB } from '../../base/limits.ts';

/** Caught by the codecs; never leaves `apply`. */
export class MalformedBytes extends Error {
  constructor(text: string) {
    super(text);
    this.name = 'MalformedBytes';
  }
}

const encoder = new TextEncoder();
// `ignoreBOM` keeps a byte order mark, which is part of the text.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** Below this length a loop is faster than the platform's coders, whose calls cost about 150 ns. */
const shortTextChars = 24;

/** From this length on, V8 keeps the pieces of a concatenated text, which take many times its memory. */
const ropeChars = 13;
/** Encodings share buffers of this size: allocating one for each took a fifth of the time of `apply`. */
const slabBytes = 32 * KIB;

/** Reusable: call `begin`, write, then `take`. The result stays valid; it is a view of a shared buffer. */
export class ByteWriter {
  #slab = new Uint8Array(0);
  /** Start of the current encoding. */
  #start = 0;
  #at = 0;

  /** Discards an encoding that was not taken. */
  begin(version: number): void {
    this.#at = this.#start;
    this.byte(version);
  }

  take(): Uint8Array {
    const taken = this.#slab.subarray(this.#start, this.#at);
    this.#start = this.#at;
    return taken;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#slab[this.#at++] = value;
  }

  /** A non-negative safe integer. */
  integer(value: number): void {
    this.#reserve(8);
    const slab = this.#slab;
    let at = this.#at;
    // Split into 28 and 25 bits, since the remainder of a floating-point division is slow.
    const high = Math.floor(value / 2 ** 28);
    let rest = value & (2 ** 28 - 1);
    if (high > 0) {
      for (let shift = 0; shift < 28; shift += 7) slab[at++] = (rest >> shift) | 128;
      rest = high;
    }
    for (; rest >= 128; rest >>= 7) slab[at++] = rest | 128;
    slab[at] = rest;
    this.#at = at + 1;
  }

  /** Encodes a lone surrogate as U+FFFD, so that the bytes are valid UTF-8. */
  text(value: string): void {
    if (value.length < shortTextChars && this.#asciiText(value)) return;
    // UTF-8 needs at most three bytes for a UTF-16 unit. The length precedes the text: reserve its bytes for the ASCII case, and move the
    // text if that was wrong.
    this.#reserve(value.length * 3 + 16);
    const guess = integerBytes(value.length);
    const start = this.#at + guess;
    const { written } = encoder.encodeInto(value, this.#slab.subarray(start));
    const prefix = integerBytes(written);
    if (prefix !== guess) this.#slab.copyWithin(this.#at + prefix, start, start + written);
    this.integer(written);
    this.#at += written;
  }

  /** A text that is already encoded. */
  utf8(bytes: Uint8Array): void {
    this.integer(bytes.length);
    this.#reserve(bytes.length);
    this.#slab.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  #asciiText(value: string): boolean {
    this.#reserve(shortTextChars + 1);
    const start = this.#at + 1;
    for (let at = 0; at < value.length; at++) {
      const unit = value.charCodeAt(at);
      if (unit > 127) return false;
      this.#slab[start + at] = unit;
    }
    this.#slab[this.#at] = value.length;
    this.#at = start + value.length;
    return true;
  }

  #reserve(more: number): void {
    if (this.#at + more > this.#slab.length) this.#grow(more);
  }

  #grow(more: number): void {
    const written = this.#slab.subarray(this.#start, this.#at);
    this.#slab = new Uint8Array(Math.max(slabBytes, 2 * (written.length + more)));
    this.#slab.set(written);
    this.#start = 0;
    this.#at = written.length;
  }
}

function integerBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes++;
  return bytes;
}

// Scratch space of `exceedsBytes`.
let counted = new Uint8Array(0);

/** Whether the text is longer than `limit` bytes, as `ByteWriter.text` encodes it. A UTF-16 unit takes one to three. */
export function exceedsBytes(text: string, limit: number): boolean {
  if (text.length * 3 <= limit) return false;
  if (text.length > limit) return true;
  if (counted.length < limit * 3) counted = new Uint8Array(limit * 3);
  return encoder.encodeInto(text, counted).written > limit;
}

export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  byte(): number {
    const value = this.#bytes[this.#at++];
    if (value === undefined) throw new MalformedBytes('bytes end early');
    return value;
  }

  integer(): number {
    let small = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const group = this.byte();
      small |= (group & 127) << shift;
      if (group < 128) return small;
    }
    return this.#largeInteger(small);
  }

  /** Apart from small integers: V8 stores the results of floating-point arithmetic as heap objects. */
  #largeInteger(low: number): number {
    let value = low;
    let weight = 2 ** 28;
    for (;;) {
      const group = this.byte();
      value += (group & 127) * weight;
      if (value > Number.MAX_SAFE_INTEGER) throw new MalformedBytes('integer too large');
      if (group < 128) return value;
      weight *= 128;
      if (weight > 2 ** 56) throw new MalformedBytes('integer too long');
    }
  }

  /** A number of items that take at least one byte each. Bounds what a malformed count can allocate. */
  count(): number {
    const value = this.integer();
    if (value > this.#bytes.length - this.#at) throw new MalformedBytes('count beyond the end');
    return value;
  }

  text(): string {
    const length = this.count();
    const start = this.#at;
    const end = start + length;
    this.#at = end;
    if (length < ropeChars) {
      const short = this.#asciiText(start, end);
      if (short !== null) return short;
    }
    return decodeText(this.#bytes.subarray(start, end));
  }

  /** A text without decoding it. */
  utf8(): Uint8Array {
    const length = this.count();
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** Rejects trailing bytes, so that each value has one encoding. */
  end(): void {
    if (this.#at !== this.#bytes.length) throw new MalformedBytes('bytes left over');
  }

  #asciiText(start: number, end: number): string | null {
    let text = '';
    for (let at = start; at < end; at++) {
      const byte = this.#bytes[at];
      if (byte === undefined || byte > 127) return null;
      text += String.fromCharCode(byte);
    }
    return text;
  }
}

export function decodeText(utf8: Uint8Array): string {
  try {
    return decoder.decode(utf8);
  } catch (cause) {
    throw new MalformedBytes(`text is not UTF-8: ${String(cause)}`);
  }
}

/** Reads all bytes; null when they are malformed. */
export function readAll<T>(bytes: Uint8Array, read: (reader: ByteReader) => T): T | null {
  const reader = new ByteReader(bytes);
  try {
    const value = read(reader);
    reader.end();
    return value;
  } catch (error) {
    if (error instanceof MalformedBytes) return null;
    throw error;
  }
}
