import { Readable, type ReadableOptions } from 'node:stream';

/** Waits for the first piece, so that an error at the start becomes an error reply, without the headers of the content. */
export async function startedStream(
  pieces: AsyncGenerator<Uint8Array, void, undefined>,
  options: ReadableOptions = {},
): Promise<Readable> {
  const first = await pieces.next();
  async function* all(): AsyncGenerator<Uint8Array, void, undefined> {
    if (first.done !== true) yield first.value;
    yield* pieces;
  }
  // Releases what the source holds even if the client read nothing.
  return Readable.from(all(), options).once('close', () => void pieces.return());
}
