import type { BrotliOptions, ZlibOptions } from 'node:zlib';

interface Outcome {
  readonly buffer: Buffer;
  readonly engine: { _outBuffer?: unknown };
}

/**
 * Calls a synchronous function of `node:zlib`, and lets a young collection free its output.
 *
 * Each call leaves a stream behind that only a full collection frees. The stream refers to its first output buffer, which may be part of
 * a shared one of 64 KiB, so frequent calls cause full collections. That field is private; `zlib-at-once.test.ts` checks the effect.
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
