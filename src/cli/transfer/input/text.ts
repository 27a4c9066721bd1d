/** Decodes files and splits them into lines, holding one line at a time. */
import { CodedError } from '../../../base/errors.ts';
import { MIB } from '../../../base/limits.ts';
import { decodeStream, findEncoding } from '../../../base/text-decoding.ts';
import type { Bytes, Input, InputFile } from './input.ts';

/** A line of Conclave may hold a manifest of 1 MiB in base64, one of Mattermost a whole thread. */
export const maxLineChars = 16 * MIB;
/** Smaller files are read once, although detecting the encoding takes several passes. */
const cachedBytes = MIB;

/** `presumed`: the encoding if it is not Unicode. Rejects with CodedError BAD_ENCODING, UNKNOWN_CHARSET or USAGE. */
export async function* textOf(input: Input, file: InputFile, presumed?: string): AsyncGenerator<string> {
  try {
    const read = await cachedIfSmall(() => input.unpacked(file));
    const encoding = await findEncoding(read, input.options.encoding, presumed);
    yield* decodeStream(read(), encoding);
  } catch (error) {
    if (!(error instanceof CodedError) || error.code !== 'BAD_ENCODING') throw error;
    const text = `${file.path}: ${error.message} Name its encoding, as in --encoding windows-1252.`;
    throw new CodedError('BAD_ENCODING', text, { cause: error });
  }
}

async function cachedIfSmall(read: () => Bytes): Promise<() => Bytes> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of read()) {
    bytes += piece.length;
    if (bytes > cachedBytes) return read;
    pieces.push(piece);
  }
  return async function* () {
    yield* pieces;
  };
}

/** The ASCII characters of UTF-8, UTF-16 or a code page, without a byte order mark. */
export function asciiOf(bytes: Buffer): string {
  return bytes.toString('latin1').replace(/^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)|\0/g, '');
}

export interface TextLine {
  readonly text: string;
  /** `name:number` */
  readonly where: string;
}

/** Lines end with LF, CRLF or CR. Rejects with CodedError USAGE for one that is too long. */
export async function* textLines(parts: AsyncIterable<string>, name: string): AsyncGenerator<TextLine> {
  let text = '';
  let number = 1;
  let endedWithCr = false;
  for await (const part of parts) {
    const [first = '', ...others] = part
      .slice(endedWithCr && part.startsWith('\n') ? 1 : 0)
      .split(/\r\n?|\n/);
    endedWithCr = part.endsWith('\r');
    text += first;
    for (const next of others) {
      yield { text, where: `${name}:${number++}` };
      text = next;
    }
    if (text.length > maxLineChars)
      throw new CodedError('USAGE', `${name}:${number}: the line is longer than ${maxLineChars / MIB} MiB`);
  }
  if (text !== '') yield { text, where: `${name}:${number}` };
}
