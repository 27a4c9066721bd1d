/** Reads tar and gzip as streams. Names of entries never become paths on this machine. */
import { pipeline, Readable, type Transform } from 'node:stream';
import zlib from 'node:zlib';
import tar from 'tar-stream';
import type { Bytes } from './file-list.ts';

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
    yield* isGzip ? piped(all, zlib.createGunzip()) : all;
  } finally {
    await rest.return?.();
  }
}

export function piped(bytes: Bytes, transform: Transform): Bytes {
  return pipeline(Readable.from(bytes, { objectMode: false }), transform, reportedByIteration);
}

function reportedByIteration(): void {
  // A failed pipeline destroys its last stream with the error.
}
