/** Reads ZIP, tar and gzip as streams. Names of entries never become paths on this machine. */
import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { promisify } from 'node:util';
import zlib from 'node:zlib';
import tar from 'tar-stream';
import yauzl from 'yauzl';

type Bytes = AsyncIterable<Uint8Array>;

/** Bit 11 of an entry's flags. macOS writes UTF-8 without it. */
const utf8Flag = 0x800;

export class ZipArchive {
  readonly #zip: yauzl.ZipFile;

  private constructor(zip: yauzl.ZipFile) {
    this.#zip = zip;
  }

  static async open(path: string): Promise<ZipArchive> {
    try {
      return new ZipArchive(await yauzl.openPromise(path, { autoClose: false, decodeStrings: false }));
    } catch (error) {
      throw new Error('the ZIP archive is incomplete or damaged', { cause: error });
    }
  }

  async *files(folder: string): AsyncGenerator<ZipMember> {
    for await (const entry of this.#zip.eachEntry()) {
      const { fileNameRaw, extraFields } = entry;
      const name = yauzl.getFileNameLowLevel(
        isUtf8(fileNameRaw) ? utf8Flag : 0,
        fileNameRaw,
        extraFields,
        false,
      );
      if (name.endsWith('/')) continue;
      if (!entry.canDecodeFileData())
        throw new Error(`${name} is encrypted or not compressed by Deflate: unpack the archive first`);
      const { fileDataStart } = await this.#zip.readLocalFileHeaderPromise(entry, { minimal: true });
      yield new ZipMember(this.#zip, posix.join(folder, name), entry, fileDataStart);
    }
  }

  close(): void {
    this.#zip.close();
  }
}

/** Keeps a few numbers instead of the entry with its buffers: an archive may have a million. */
class ZipMember {
  readonly path: string;
  readonly modifiedMs: number;
  readonly #zip: yauzl.ZipFile;
  readonly #start: number;
  readonly #packedBytes: number;
  readonly #bytes: number;
  readonly #isCompressed: boolean;
  readonly #checksum: number;

  constructor(zip: yauzl.ZipFile, path: string, entry: yauzl.Entry, start: number) {
    this.path = path;
    this.modifiedMs = entry.getLastModDate().getTime();
    this.#zip = zip;
    this.#start = start;
    this.#packedBytes = entry.compressedSize;
    this.#bytes = entry.uncompressedSize;
    this.#isCompressed = entry.compressionMethod !== 0;
    this.#checksum = entry.crc32;
  }

  /** yauzl checks sizes, but not checksums. Node.js computes them from 20.15 on. */
  async *read(): Bytes {
    const open = promisify(this.#zip.openReadStreamLowLevel.bind(this.#zip));
    const packed = this.#packedBytes;
    let checksum = 0;
    for await (const piece of await open(this.#start, packed, 0, packed, this.#isCompressed, this.#bytes)) {
      checksum = zlib.crc32?.(piece, checksum) ?? this.#checksum;
      yield piece;
    }
    if (checksum !== this.#checksum) throw new Error('it does not match its checksum');
  }
}

/** The caller reads each content before it asks for the next entry. */
export async function* tarEntries(
  bytes: Bytes,
): AsyncGenerator<{ name: string; modifiedMs: number; content: Bytes }> {
  for await (const entry of pipeline(Readable.from(bytes), tar.extract(), reportedByIteration)) {
    const { name, type, mtime } = entry.header;
    if (type === 'file') yield { name, modifiedMs: mtime?.getTime() ?? 0, content: entry as Bytes };
    else entry.resume();
  }
}

/** Passes other bytes than gzip through. */
export async function* gunzipped(bytes: Bytes): Bytes {
  const rest = bytes[Symbol.asyncIterator]();
  try {
    const first = await rest.next();
    if (first.done === true) return;
    const all = (async function* () {
      yield first.value;
      yield* { [Symbol.asyncIterator]: () => rest };
    })();
    const isGzip = first.value[0] === 0x1f && first.value[1] === 0x8b;
    yield* isGzip
      ? pipeline(Readable.from(all, { objectMode: false }), zlib.createGunzip(), reportedByIteration)
      : all;
  } finally {
    await rest.return?.();
  }
}

function reportedByIteration(): void {
  // A failed pipeline destroys its last stream with the error.
}
