import { execFileSync } from 'node:child_process';
import { brotliCompressSync, brotliDecompressSync, deflateRawSync, inflateRawSync } from 'node:zlib';
import t from 'tap';
import { MIB } from '../../src/base/limits.ts';
import { zlibAtOnce } from '../../src/base/zlib-at-once.ts';

t.test('results and errors are those of the function', async (t) => {
  for (const bytes of [0, 10, 16_384, 200_000]) {
    const content = Buffer.alloc(bytes, 'some words ');
    const compressed = zlibAtOnce(brotliCompressSync, content, {});
    t.ok(compressed.equals(brotliCompressSync(content)), `${bytes} bytes`);
    t.ok(zlibAtOnce(brotliDecompressSync, compressed, {}).equals(content));
  }
  const deflated = deflateRawSync(Buffer.alloc(1_000));
  t.throws(() => zlibAtOnce(inflateRawSync, deflated, { maxOutputLength: 999 }), RangeError);
});

t.test('young collections free the buffers', async (t) => {
  const keptMib = (call: string) => {
    const program = `import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
      import { zlibAtOnce } from '${new URL('../../src/base/zlib-at-once.ts', import.meta.url)}';
      const compressed = brotliCompressSync(Buffer.alloc(60_000, 'some words '));
      gc();
      const before = process.memoryUsage().arrayBuffers;
      for (let count = 0; count < 200; count++) {
        ${call};
        await new Promise(setImmediate);
        gc({ type: 'minor' });
      }
      console.log(process.memoryUsage().arrayBuffers - before);`;
    const flags = ['--expose-gc', '--no-incremental-marking', '--no-concurrent-array-buffer-sweeping'];
    const args = [...flags, '--input-type=module', '-e', program];
    return Number(execFileSync(process.execPath, args, { encoding: 'utf8' })) / MIB;
  };
  const plain = keptMib('brotliDecompressSync(compressed)');
  t.ok(plain > 2, `a plain call needs the remedy: ${plain} MiB`);
  const released = keptMib('zlibAtOnce(brotliDecompressSync, compressed, {})');
  t.ok(released < 1, `${released} MiB`);
});
