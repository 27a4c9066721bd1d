/** Uploads an attachment. The manifest must arrive first, so the file is read twice. */
import mime from 'mime/lite';
import { CodedError } from '../../../base/errors.ts';
import type { FileDescription } from '../../../chat/vocabulary/file-types.ts';
import { addressOf } from '../../../files/digest.ts';
import { safeFileName, safeMediaType } from '../../../protocol/file-name.ts';
import { chunkBytes, encodeManifest, largestFileBytes } from '../../../protocol/manifest.ts';
import type { Bytes } from '../input/input.ts';
import type { Outcome } from '../record-queue.ts';
import type { Job } from './job.ts';
import type { Upload } from './parts.ts';

/** Resolves to the cause if the file is unreadable or refused. */
export async function upload(
  { input, queue }: Job,
  { name, file }: Upload,
): Promise<FileDescription | string> {
  const refusals: string[] = [];
  const settle = (outcome: Outcome): void => {
    if (outcome.kind === 'refused') refusals.push(outcome.text);
  };
  try {
    const chunks: string[] = [];
    let bytes = 0;
    for await (const chunk of chunksOf(input.read(file))) {
      bytes += chunk.length;
      if (bytes > largestFileBytes) return 'it is larger than 16 GiB';
      chunks.push(addressOf(chunk));
    }
    const encoded = Buffer.from(encodeManifest({ bytes, chunks }));
    const manifest = addressOf(encoded);
    await queue.add({ kind: 'file', manifest, content: encoded.toString('base64') }, settle);
    let place = 0;
    for await (const chunk of chunksOf(input.read(file))) {
      if (refusals.length > 0) break;
      await queue.add({ kind: 'chunk', manifest, place: place++, content: chunk.toString('base64') }, settle);
    }
    await queue.flush();
    const type = safeMediaType(mime.getType(name) ?? mime.getType(file.path) ?? '');
    return refusals[0] ?? { name: safeFileName(name), type, bytes, manifest };
  } catch (error) {
    if (error instanceof CodedError && error.code === 'USAGE') return error.message;
    throw error;
  }
}

async function* chunksOf(bytes: Bytes): AsyncGenerator<Buffer> {
  let pieces: Uint8Array[] = [];
  let held = 0;
  for await (const piece of bytes) {
    pieces.push(piece);
    for (held += piece.length; held >= chunkBytes; held -= chunkBytes) {
      const all = Buffer.concat(pieces);
      yield all.subarray(0, chunkBytes);
      pieces = [all.subarray(chunkBytes)];
    }
  }
  if (held > 0) yield Buffer.concat(pieces);
}
