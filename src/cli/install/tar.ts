/** Small files as an archive that `tar` can read on every machine: the format ustar of POSIX.1-1988. */
import { CodedError } from '../../base/errors.ts';

export interface ArchivedFile {
  /** Relative, with `/` between its parts. */
  readonly name: string;
  readonly content: Uint8Array;
}

const blockBytes = 512;
const maxNameBytes = 100;
/** Offset and length of the fields that are read. */
const fields = { name: [0, maxNameBytes], size: [124, 12], checksum: [148, 8], type: [156, 1] } as const;
const regularFile = /^0?$/;
const directory = '5';

/** All files belong to root and are readable by their owner only. */
export function writeTar(files: readonly ArchivedFile[], modifiedMs: number): Uint8Array {
  const blocks = files.flatMap(({ name, content }) => [
    headerOf(name, content.length, modifiedMs),
    content,
    Buffer.alloc(-content.length & (blockBytes - 1)),
  ]);
  return Buffer.concat([...blocks, Buffer.alloc(2 * blockBytes)]);
}

/** Throws CodedError BAD_REQUEST if it is no such archive, or has anything but files and directories. */
export function readTar(archive: Uint8Array): ArchivedFile[] {
  const bytes = Buffer.from(archive.buffer, archive.byteOffset, archive.length);
  const files: ArchivedFile[] = [];
  for (let at = 0; ;) {
    const header = bytes.subarray(at, at + blockBytes);
    if (header.length < blockBytes) throw invalid('it is cut off');
    // An empty block ends the archive.
    if (header.every((byte) => byte === 0)) return files;
    if (numberIn(header, 'checksum') !== checksumOf(header))
      throw invalid('it is damaged, or no tar archive');
    const [name, type, size] = [textIn(header, 'name'), textIn(header, 'type'), numberIn(header, 'size')];
    const content = bytes.subarray(at + blockBytes, at + blockBytes + size);
    if (content.length < size) throw invalid('it is cut off');
    if (regularFile.test(type)) files.push({ name: name.replace(/^\.\//, ''), content });
    else if (type !== directory) throw invalid(`${name} is neither a file nor a directory`);
    at += blockBytes * (1 + Math.ceil(size / blockBytes));
  }
}

function headerOf(name: string, size: number, modifiedMs: number): Buffer {
  if (Buffer.byteLength(name) > maxNameBytes) throw invalid(`the name ${name} is too long`);
  const header = Buffer.alloc(blockBytes);
  const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0');
  header.write(name, 0);
  header.write(octal(0o600, 7), 100);
  header.write(octal(0, 7), 108);
  header.write(octal(0, 7), 116);
  header.write(octal(size, 11), 124);
  header.write(octal(Math.floor(modifiedMs / 1_000), 11), 136);
  header.write('0', 156);
  header.write('ustar\0' + '00', 257);
  header.write('root', 265);
  header.write('root', 297);
  header.write(`${octal(checksumOf(header), 6)}\0 `, 148);
  return header;
}

/** Sum of all bytes, with spaces in place of the checksum. */
function checksumOf(header: Uint8Array): number {
  const [start, length] = fields.checksum;
  return header.reduce((sum, byte, at) => sum + (at >= start && at < start + length ? 0x20 : byte), 0);
}

function textIn(header: Buffer, field: keyof typeof fields): string {
  const [start, length] = fields[field];
  return header.toString('utf8', start, start + length).split('\0')[0] ?? '';
}

function numberIn(header: Buffer, field: keyof typeof fields): number {
  const digits = textIn(header, field).trim();
  return /^[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : -1;
}

function invalid(why: string): CodedError {
  return new CodedError('BAD_REQUEST', why);
}
