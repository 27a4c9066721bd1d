/** Stores V8's bytecode of a whole script. `module.enableCompileCache` stores only the functions that have run. */
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const checksumBytes = 8;

export function bytecodeOf(source: Buffer, filename: string): Buffer {
  resetHeapFlags();
  const code = compileWhole(source, filename).createCachedData();
  return Buffer.concat([checksum(source, code), code]);
}

/** Null if `stored` is damaged, or was made from another source, by another Node.js or with other flags of V8. */
export function fromBytecode(source: Buffer, filename: string, stored: Buffer): Script | null {
  resetHeapFlags();
  const code = stored.subarray(checksumBytes);
  if (!checksum(source, code).equals(stored.subarray(0, checksumBytes))) return null;
  const script = new Script(source.toString(), { filename, cachedData: code });
  return script.cachedDataRejected === true ? null : script;
}

/** V8 rejects bytecode that was made with other values of these. It reads them only when it creates the heap, so the limits stay in force. */
function resetHeapFlags(): void {
  setFlagsFromString('--max-semi-space-size=0 --max-old-space-size=0');
}

/** V8 would otherwise compile each function at its first call. */
function compileWhole(source: Buffer, filename: string): Script {
  setFlagsFromString('--no-lazy');
  try {
    return new Script(source.toString(), { filename });
  } finally {
    setFlagsFromString('--lazy');
  }
}

/** V8 checks only the length of the source, and would run damaged code. */
function checksum(source: Buffer, code: Buffer): Buffer {
  const runtime = `${process.version} ${process.platform} ${process.arch}\n`;
  const sums = Buffer.alloc(checksumBytes);
  sums.writeUInt32LE(crc32(source, crc32(runtime)));
  sums.writeUInt32LE(crc32(code), 4);
  return sums;
}
