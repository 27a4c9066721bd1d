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
    putU32(this.#buffer, at, Math.floor(value / TWO_32));
    putU32(this.#buffer, at + 4, value >>> 0);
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
    const at = this.#take(8);
    const high = getU32(this.#buffer, at);
    const low = getU32(this.#buffer, at + 4);
    const value = high === 0 ? low : high * TWO_32 + low;
    if (!Number.isSafeInteger(value)) throw new MalformedError('a number is too large');
    return value;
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

function putU32(bytes: Uint8Array, at: number, value: number): void {
  if (!(value >= 0 && value < TWO_32)) throw new RangeError(`${value} does not fit into 32 bits`);
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function getU32(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let offset = 0; offset < 4; offset++) value = (value << 8) | (bytes[at + offset] ?? 0);
  return value >>> 0;
}
