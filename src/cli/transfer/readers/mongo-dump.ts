/** Reads the collections of MongoDB as `mongodump` (a folder, or `--archive`) and `mongoexport` write them. */
import { posix } from 'node:path';
import { BSONError, deserialize, EJSON } from 'bson';
import { CodedError } from '../../../base/errors.ts';
import { MIB } from '../../../base/limits.ts';
import { type Bytes, headOf, type InputFile } from '../input/input.ts';
import { Entry, jsonEntries, jsonLines } from '../input/json.ts';
import { asciiOf } from '../input/text.ts';
import type { ReadContext } from '../model.ts';

export const archiveMagic = '\x6d\xe2\x99\x81';
/** MongoDB's limit is 16 MiB. */
const maxDocumentBytes = 17 * MIB;
const terminator = -1;

/** `anchor`: the archive, or any file of the folder. Rejects with CodedError USAGE. */
export async function* documentsOf(
  { input, report }: ReadContext,
  anchor: InputFile,
  collection: string,
): AsyncGenerator<Entry> {
  const isArchive = asciiOf(await headOf(anchor)).startsWith(archiveMagic);
  const file = isArchive
    ? anchor
    : input.beside(anchor, posix.basename(anchor.path).replace(/^[^.]+/, collection));
  if (file === undefined) return;
  try {
    if (isArchive || /\.bson(?:\.gz)?$/.test(file.path)) {
      const frames = framesOf(input.unpacked(file), isArchive ? archiveMagic.length : 0);
      const name = isArchive ? `${file.path}/${collection}` : file.path;
      let number = 0;
      for await (const frame of isArchive ? blocksOf(frames, collection) : frames) {
        if (frame !== null)
          yield new Entry(
            deserialize(frame, { bsonRegExp: true, validation: { utf8: false } }),
            `${name}, document ${++number}`,
          );
      }
    } else if (/^\s*\[/.test(asciiOf(await headOf(file)))) {
      for await (const [entry] of jsonEntries(input, file, ['$.*'])) yield fromExtendedJson(entry);
    } else {
      for await (const entry of jsonLines(input, file, report)) yield fromExtendedJson(entry);
    }
  } catch (error) {
    if (!BSONError.isBSONError(error)) throw error;
    throw new CodedError('USAGE', `${file.path} is damaged: ${error.message}`, { cause: error });
  }
}

function fromExtendedJson({ value, where }: Entry): Entry {
  return new Entry(EJSON.parse(JSON.stringify(value)), where);
}

/** An archive is a series of blocks: a header that names a collection, some of its documents, and a terminator. */
async function* blocksOf(frames: AsyncIterable<Buffer | null>, collection: string): AsyncGenerator<Buffer> {
  let state: 'header' | 'wanted' | 'other' = 'header';
  for await (const frame of frames) {
    if (frame === null) state = 'header';
    else if (state === 'header') state = deserialize(frame).collection === collection ? 'wanted' : 'other';
    else if (state === 'wanted') yield frame;
  }
  if (state !== 'header') throw new BSONError('it is cut');
}

/** Each document begins with its length. Null: a terminator. */
async function* framesOf(bytes: Bytes, skipBytes: number): AsyncGenerator<Buffer | null> {
  let pieces: Uint8Array[] = [];
  let [held, needed, at] = [0, skipBytes + 4, skipBytes];
  for await (const piece of bytes) {
    pieces.push(piece);
    held += piece.length;
    if (held < needed) continue;
    const buffer = Buffer.concat(pieces);
    for (needed = 4; at + 4 <= held; needed = 4) {
      const length = buffer.readInt32LE(at);
      if (length !== terminator && (length < 5 || length > maxDocumentBytes))
        throw new BSONError(`a document claims ${length} bytes`);
      needed = Math.max(4, length);
      if (at + needed > held) break;
      yield length === terminator ? null : buffer.subarray(at, at + length);
      at += needed;
    }
    [pieces, held, at] = [[buffer.subarray(at)], held - at, 0];
  }
  if (held > 0) throw new BSONError('it is cut');
}
