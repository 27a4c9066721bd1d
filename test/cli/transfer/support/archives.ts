import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import tar from 'tar-stream';
import type { Files } from './imports.ts';

export function tarOf(files: Files): Promise<Buffer> {
  const pack = tar.pack();
  for (const [name, content] of Object.entries(files)) pack.entry({ name: `./${name}` }, content);
  pack.finalize();
  return buffer(Readable.from(pack));
}

interface ZipSettings {
  /** Of Deflate. At 0, a test can change the content. */
  readonly level?: number;
  readonly isStored?: boolean;
  /** A wrong size of the content. */
  readonly statedBytes?: number;
}

/** Names are UTF-8 without the flag for it, as on macOS. */
export function zipOf(files: Files, { level = 0, isStored = false, statedBytes }: ZipSettings = {}): Buffer {
  const [entries, directory]: [Buffer[], Buffer[]] = [[], []];
  let offset = 0;
  for (const [path, content] of Object.entries(files)) {
    // gzip holds the same stream, checksum and size.
    const gzip = gzipSync(content, { level });
    const [name, data] = [Buffer.from(path), isStored ? Buffer.from(content) : gzip.subarray(10, -8)];
    const header = [
      Buffer.of(20, 0, 0, 0, isStored ? 0 : 8, 0),
      words(0x210000),
      gzip.subarray(-8, -4),
      words(data.length),
      statedBytes === undefined ? gzip.subarray(-4) : words(statedBytes),
      words(name.length),
    ];
    const entry = Buffer.concat([words(0x04034b50), ...header, name, data]);
    directory.push(
      Buffer.concat([words(0x02014b50), Buffer.of(20, 0), ...header, Buffer.alloc(10), words(offset), name]),
    );
    entries.push(entry);
    offset += entry.length;
  }
  const listing = Buffer.concat(directory);
  return Buffer.concat([
    ...entries,
    listing,
    words(0x06054b50, 0, entries.length * 0x10001, listing.length, offset),
    Buffer.alloc(2),
  ]);
}

function words(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [at, value] of values.entries()) bytes.writeUInt32LE(value, 4 * at);
  return bytes;
}
