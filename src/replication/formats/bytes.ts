const TWO_32 = 2 ** 32;

/** The content of a frame or record is invalid. */
export class MalformedError extends Error {
  constructor(text: string) {
    super(text);
    this.name = 'MalformedError';
  }
}

/** Writes big-endian binary data into a buffer that grows as needed. */
export class ByteWriter {
  #buffer: Buffer;
  #at = 0;

  constructor(expectedBytes: number) {
    this.#buffer = Buffer.allocUnsafe(Math.max(16, expectedBytes));
  }

  #reserve(bytes: number): number {
    const at = this.#at;
    this.#at = at + bytes;
    if (this.#at > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(this.#at, this.#buffer.length * 2));
      this.#buffer.copy(larger, 0, 0, at);
      this.#buffer = larger;
    }
    return at;
  }

  u8(value: number): void {
    const at = this.#reserve(1);
    this.#buffer[at] = value;
  }

  u32(value: number): void {
    const at = this.#reserve(4);
    putU32(this.#buffer, at, value);
  }

  /** A non-negative safe integer in 8 bytes. */
  u64(value: number): void {
    const at = this.#reserve(8);
    putU64(this.#buffer, at, value);
  }

  raw(bytes: Uint8Array): void {
    const at = this.#reserve(bytes.length);
    this.#buffer.set(bytes, at);
  }

  /** Length (u32), then the bytes. */
  block(bytes: Uint8Array): void {
    this.u32(bytes.length);
    this.raw(bytes);
  }

  finish(): Uint8Array {
    return this.#at === this.#buffer.length ? this.#buffer : this.#buffer.subarray(0, this.#at);
  }
}

/** Reads what `ByteWriter` wrote. Throws MalformedError. Blocks are views of the source, not copies. */
export class ByteReader {
  readonly #buffer: Uint8Array;
  #at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.#buffer = bytes;
    this.#at = at;
  }

  get left(): number {
    return this.#buffer.length - this.#at;
  }

  #take(bytes: number): number {
    const at = this.#at;
    if (bytes > this.#buffer.length - at) throw new MalformedError('unexpected end');
    this.#at = at + bytes;
    return at;
  }

  u8(): number {
    return this.#buffer[this.#take(1)] ?? 0;
  }

  u32(): number {
    return getU32(this.#buffer, this.#take(4));
  }

  u64(): number {
    return getU64(this.#buffer, this.#take(8));
  }

  block(): Uint8Array {
    const length = this.u32();
    const at = this.#take(length);
    return this.#buffer.subarray(at, at + length);
  }

  /** Reads the number of items that follow, each of at least `minBytes`. */
  count(minBytes: number): number {
    const count = this.u32();
    if (count * minBytes > this.left) throw new MalformedError('a count is too large');
    return count;
  }

  end(): void {
    if (this.left !== 0) throw new MalformedError('unexpected bytes at the end');
  }
}

export function putU64(bytes: Uint8Array, at: number, value: number): void {
  putU32(bytes, at, Math.floor(value / TWO_32));
  putU32(bytes, at + 4, value >>> 0);
}

export function getU64(bytes: Uint8Array, at: number): number {
  const high = getU32(bytes, at);
  const low = getU32(bytes, at + 4);
  if (high >= 2 ** 21) throw new MalformedError('a number is too large');
  return high === 0 ? low : high * TWO_32 + low;
}

export function putU32(bytes: Uint8Array, at: number, value: number): void {
  if (!(value >= 0 && value < TWO_32)) throw new RangeError(`${value} does not fit into 32 bits`);
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

export function getU32(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
  return ((high << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
}
