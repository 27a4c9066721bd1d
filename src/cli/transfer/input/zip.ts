/** Lists and unpacks the files of a ZIP archive. Their names never become paths on this machine. */
import { isUtf8 } from 'node:buffer';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { posix } from 'node:path';
import zlib from 'node:zlib';
import yauzl from 'yauzl';
import { KIB } from '../../../base/limits.ts';
import { zlibAtOnce } from '../../../base/zlib-at-once.ts';
import { piped } from './archives.ts';
import type { Bytes, ListedFile } from './file-list.ts';
import { localBytes } from './local-bytes.ts';

export type ZipPlace = readonly [
  start: number,
  packedBytes: number,
  bytes: number,
  method: number,
  checksum: number,
];

/** Bit 11 of an entry's flags. macOS writes UTF-8 without it. */
const utf8Flag = 0x800;
const storedMethod = 0;
/** Up to this size a file is unpacked in one call, which is faster than a stream. */
const smallBytes = 64 * KIB;

/** `folder`: the path under which the files appear. */
export async function* zipEntries(archive: string, folder: string): AsyncGenerator<ListedFile<ZipPlace>> {
  const descriptor = openSync(archive, 'r');
  try {
    const zip = await yauzl
      .fromRandomAccessReaderPromise(new HeaderReader(descriptor), fstatSync(descriptor).size, {
        autoClose: false,
        decodeStrings: false,
      })
      .catch((error) => {
        throw new Error('the ZIP archive is incomplete or damaged', { cause: error });
      });
    for await (const entry of zip.eachEntry()) {
      const { fileNameRaw, extraFields, compressedSize, uncompressedSize, compressionMethod, crc32 } = entry;
      const name = yauzl.getFileNameLowLevel(
        isUtf8(fileNameRaw) ? utf8Flag : 0,
        fileNameRaw,
        extraFields,
        false,
      );
      if (name.endsWith('/')) continue;
      if (!entry.canDecodeFileData())
        throw new Error(`${name} is encrypted or not compressed by Deflate: unpack the archive first`);
      const { fileDataStart } = await zip.readLocalFileHeaderPromise(entry, { minimal: true });
      yield {
        path: posix.join(folder, name),
        modifiedMs: entry.getLastModDate().getTime(),
        place: [fileDataStart, compressedSize, uncompressedSize, compressionMethod, crc32],
      };
    }
  } finally {
    closeSync(descriptor);
  }
}

/** Rejects if size or checksum differ from the archive's list. */
export async function* unzipped(archive: string, place: ZipPlace): Bytes {
  const [, , bytes, , expected] = place;
  let [count, checksum] = [0, 0];
  for await (const piece of uncheckedContent(archive, place)) {
    count += piece.length;
    if (count > bytes) throw wrongSize();
    checksum = zlib.crc32(piece, checksum);
    yield piece;
  }
  if (count < bytes) throw wrongSize();
  if (checksum !== expected) throw new Error('it does not match its checksum');
}

function uncheckedContent(archive: string, [start, packedBytes, bytes, method]: ZipPlace): Bytes {
  const packed = localBytes(archive, start, start + packedBytes);
  if (method === storedMethod) return packed;
  if (Math.max(packedBytes, bytes) <= smallBytes) return inflatedAtOnce(packed, bytes);
  return piped(packed, zlib.createInflateRaw());
}

async function* inflatedAtOnce(packed: Bytes, bytes: number): Bytes {
  const pieces = await Array.fromAsync(packed);
  // Some programs call an empty file compressed, and write nothing for it.
  if (pieces.length === 0) return;
  let content: Buffer;
  try {
    const chunkSize = Math.max(zlib.constants.Z_MIN_CHUNK, bytes + 1);
    content = zlibAtOnce(zlib.inflateRawSync, Buffer.concat(pieces), {
      chunkSize,
      maxOutputLength: chunkSize,
    });
  } catch (error) {
    throw error instanceof RangeError ? wrongSize() : error;
  }
  if (content.length > 0) yield content;
}

function wrongSize(): Error {
  return new Error('it does not have the size that the archive states');
}

/** Reads synchronously, which is faster than a thread for the three small headers that yauzl reads for each file. */
class HeaderReader extends yauzl.RandomAccessReader {
  readonly #descriptor: number;

  constructor(descriptor: number) {
    super();
    this.#descriptor = descriptor;
  }

  override read(
    buffer: Buffer,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, count?: number) => void,
  ): void {
    try {
      setImmediate(done, null, readSync(this.#descriptor, buffer, offset, length, position));
    } catch (error) {
      setImmediate(done, error instanceof Error ? error : new Error(String(error)));
    }
  }
}
