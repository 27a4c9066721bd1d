import type { BrotliOptions, ZlibOptions } from 'node:zlib';

interface Outcome {
  readonly buffer: Buffer;
  readonly engine: { _outBuffer?: unknown };
}

/**
 * Calls a synchronous function of `node:zlib`, and lets a young collection free its output.
 *
 * Each call leaves a stream behind that only a full collection frees. The stream keeps its first output buffer, and with it up to 64 KiB of
 * the buffer pool, so frequent calls cause full collections. `_outBuffer` is private to Node.js; `zlib-at-once.test.ts` checks the effect.
 */
export function zlibAtOnce<Options extends BrotliOptions | ZlibOptions>(
  convert: (input: Uint8Array, options: Options) => Buffer,
  input: Uint8Array,
  options: Options,
): Buffer {
  const { buffer, engine } = convert(input, { ...options, info: true }) as unknown as Outcome;
  engine._outBuffer = undefined;
  return buffer;
}
