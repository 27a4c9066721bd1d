import { Readable } from 'node:stream';

/** Waits for the first piece, so that an error at the start becomes an error reply, without the headers of the content. */
export async function startedStream(pieces: AsyncGenerator<Uint8Array, void, undefined>): Promise<Readable> {
  const first = await pieces.next();
  async function* all(): AsyncGenerator<Uint8Array, void, undefined> {
    if (first.done !== true) yield first.value;
    yield* pieces;
  }
  const stream = Readable.from(all(), { objectMode: false, highWaterMark: 1 });
  // Releases what the source holds even if the client read nothing.
  return stream.once('close', () => void pieces.return());
}
