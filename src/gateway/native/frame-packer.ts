/** Joins objects to frames, and reuses the frames when the next connection sends the same objects, as with a message to a group. */

import { type Part, packCompact } from '../../protocol/compact-frames.ts';
import { packNative } from '../../protocol/native-codec.ts';

export class PackedFrames {
  /** In order. */
  readonly texts: readonly string[];
  #wire: Uint8Array | null = null;

  constructor(texts: readonly string[]) {
    this.texts = texts;
  }

  /** All texts as unmasked, unfragmented text frames (RFC 6455, section 5.2). */
  get wire(): Uint8Array {
    const [only] = this.texts;
    this.#wire ??=
      only !== undefined && this.texts.length === 1
        ? wireForm(only)
        : Buffer.concat(this.texts.map(wireForm));
    return this.#wire;
  }
}

export class FramePacker {
  #parts: readonly Part[] = [];
  #packed = new PackedFrames([]);

  /** The frames are compact if a part is no JSON. Keeps `parts`: the caller must not change it. */
  pack(parts: readonly Part[]): PackedFrames {
    if (!isSame(parts, this.#parts)) {
      this.#parts = parts;
      this.#packed = new PackedFrames(
        parts.every((part) => typeof part === 'string') ? packNative(parts) : packCompact(parts),
      );
    }
    return this.#packed;
  }
}

/** Fast, since shared parts are identical string objects. */
function isSame(some: readonly Part[], others: readonly Part[]): boolean {
  return some.length === others.length && some.every((part, at) => part === others[at]);
}

/** FIN bit and opcode 1. */
const finalText = 0x81;
const shortBytes = 125;
const mediumBytes = 65_535;

export function wireForm(text: string): Uint8Array {
  const bytes = Buffer.byteLength(text);
  const headerBytes = bytes <= shortBytes ? 2 : bytes <= mediumBytes ? 4 : 10;
  const frame = Buffer.allocUnsafe(headerBytes + bytes);
  frame[0] = finalText;
  if (headerBytes === 2) {
    frame[1] = bytes;
  } else if (headerBytes === 4) {
    frame[1] = shortBytes + 1;
    frame.writeUInt16BE(bytes, 2);
  } else {
    frame[1] = shortBytes + 2;
    frame.writeBigUInt64BE(BigInt(bytes), 2);
  }
  frame.write(text, headerBytes);
  return frame;
}
