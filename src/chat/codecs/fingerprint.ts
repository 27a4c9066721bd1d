/**
 * Short hashes of request bodies, to distinguish a retry from another request with the same number. 53 bits, not cryptographic: a client
 * that finds a collision harms only itself.
 */

const encoder = new TextEncoder();
// Scratch space of `isLongAscii`.
const ascii = new Uint8Array(8_192);

/** Depends on the order and the boundaries of the texts: a unit that no text contains follows each. */
export function fingerprintTexts(...texts: readonly string[]): number {
  const lanes = new Lanes();
  for (const text of texts) {
    if (isLongAscii(text)) lanes.mixBytes(ascii, text.length);
    else lanes.mixText(text);
    lanes.mix(0x10000);
  }
  return lanes.finish();
}

/** Copies the text to `ascii`: bytes are read faster than the units of a text that was cut from a frame. */
function isLongAscii(text: string): boolean {
  if (text.length < 64) return false;
  const { read, written } = encoder.encodeInto(text, ascii);
  return read === text.length && written === read;
}

/** Extends the hash `before` by a row. */
export function fingerprintRow(before: number, key: string, value: Uint8Array): number {
  const lanes = new Lanes();
  lanes.mix(before >>> 0);
  lanes.mix(Math.floor(before / 2 ** 32));
  lanes.mixText(key);
  lanes.mix(0x10000);
  lanes.mixBytes(value, value.length);
  return lanes.finish();
}

/**
 * Two 32-bit lanes with different odd multipliers. Each step is a permutation of its lane, so inputs that differ in one unit never collide
 * in it.
 */
class Lanes {
  #low = 0x2545f491;
  #high = 0x6c078965;

  mix(unit: number): void {
    this.#low = mixLow(this.#low, unit);
    this.#high = mixHigh(this.#high, unit);
  }

  /** Local variables stay in registers, which fields do not. */
  mixText(text: string): void {
    let low = this.#low;
    let high = this.#high;
    for (let at = 0; at < text.length; at++) {
      const unit = text.charCodeAt(at);
      low = mixLow(low, unit);
      high = mixHigh(high, unit);
    }
    this.#low = low;
    this.#high = high;
  }

  mixBytes(bytes: Uint8Array, length: number): void {
    let low = this.#low | 0;
    let high = this.#high | 0;
    for (let at = 0; at < length; at++) {
      const byte = bytes[at] as number;
      low = mixLow(low, byte);
      high = mixHigh(high, byte);
    }
    this.#low = low;
    this.#high = high;
  }

  /** A non-negative integer of 53 bits. Mixes the upper half of each lane into the other. */
  finish(): number {
    const low = Math.imul(this.#low ^ (this.#high >>> 16), 0x9e3779b1) >>> 0;
    const high = Math.imul(this.#high ^ (this.#low >>> 15), 0x27d4eb2f) >>> 11;
    return high * 2 ** 32 + low;
  }
}

function mixLow(lane: number, unit: number): number {
  const product = Math.imul(lane ^ unit, 0x85ebca6b);
  return product ^ (product >>> 15);
}

function mixHigh(lane: number, unit: number): number {
  const product = Math.imul(lane ^ unit, 0xc2b2ae35);
  return product ^ (product >>> 13);
}
