/**
 * Verifies the checksums in a table file of LevelDB (its `doc/table_format.md`). `level` never does, and aborts the process when it reads
 * certain damage, such as a sector of zeros.
 */
import { snappyUncompressor } from 'hysnappy';
import { crc32c } from '../base/crc.ts';
import type { Disk } from '../base/disk.ts';

/** Bytes [start, end) of a table, including the block's trailer. */
interface Block {
  readonly start: number;
  readonly end: number;
}

const FOOTER_BYTES = 48;
const MAGIC = 0xdb4775248b80fb57n;
/** The kind of compression, then the checksum. */
const TRAILER_BYTES = 5;
const CHECKSUM_BYTES = 4;
const CHECKSUM_OFFSET = 0xa282ead8;
const SNAPPY = 1;
const RESTART_BYTES = 4;

let uncompress: ReturnType<typeof snappyUncompressor> | undefined;

export async function tablesIn(disk: Pick<Disk, 'list'>, directory: string): Promise<readonly string[]> {
  const names = (await disk.list(directory)).filter((name) => /^\d+\.ldb$/.test(name));
  return names.map((name) => `${directory}/${name}`);
}

/** Data blocks, or else the index. None for a file without a valid footer: it may be unfinished, and `level` reports it otherwise. */
export function damagedBlocks(content: Uint8Array): readonly Block[] {
  const table = bufferOf(content);
  const footerAt = table.length - FOOTER_BYTES;
  if (footerAt < 0 || table.readBigUInt64LE(table.length - 8) !== MAGIC) return [];
  const footer = new Varints(table, footerAt);
  const [, index] = [footer.block(), footer.block()];
  if (index.end !== footerAt) return [];
  if (!isIntact(table, index)) return [index];
  return [...listedIn(contentOf(table, index))].filter((block) => !isIntact(table, block));
}

/** LevelDB reads a block of zeros as empty (`Block::NewIterator`), so its values are then merely missing. Use it only on a copy. */
export async function blankDamagedBlocks(disk: Disk, directory: string): Promise<void> {
  for (const path of await tablesIn(disk, directory)) {
    const table = (await disk.read(path)) ?? new Uint8Array(0);
    const damaged = damagedBlocks(table);
    for (const { start, end } of damaged) table.fill(0, start, end);
    if (damaged.length > 0) await disk.replace(path, table);
  }
}

function isIntact(table: Buffer, { start, end }: Block): boolean {
  const checksum = crc32c(table, 0, start, end - CHECKSUM_BYTES);
  const rotated = (checksum >>> 15) | (checksum << 17);
  return (rotated + CHECKSUM_OFFSET) >>> 0 === table.readUInt32LE(end - CHECKSUM_BYTES);
}

function contentOf(table: Buffer, { start, end }: Block): Buffer {
  const stored = table.subarray(start, end - TRAILER_BYTES);
  if (table[end - TRAILER_BYTES] !== SNAPPY) return stored;
  uncompress ??= snappyUncompressor();
  return bufferOf(uncompress(stored, new Varints(stored, 0).next()));
}

/** An entry of the index has three lengths, the new part of its key, and the place of a block. Restart points and their count follow. */
function* listedIn(index: Buffer): Generator<Block> {
  const restarts = index.readUInt32LE(index.length - RESTART_BYTES);
  const entries = new Varints(index, 0);
  while (entries.at < index.length - (restarts + 1) * RESTART_BYTES) {
    const [, keyBytes] = [entries.next(), entries.next(), entries.next()];
    entries.at += keyBytes;
    yield entries.block();
  }
}

class Varints {
  at: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  next(): number {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.#bytes[this.at++] ?? 0;
      value += (byte & 127) * weight;
      if (byte < 128) return value;
    }
  }

  block(): Block {
    const start = this.next();
    return { start, end: start + this.next() + TRAILER_BYTES };
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
