/**
 * Decodes text from users: UTF-8, UTF-16, Windows-1252 where no other encoding is likely, and declared encodings. Rejects ambiguous text
 * instead of inserting replacement characters.
 */
import { isAscii, isUtf8 } from 'node:buffer';
import { CodedError } from './errors.ts';
import { WesternTextDetector, westernEncoding } from './western-text.ts';

/** Each call reads the same bytes from the beginning. */
export type ReadAgain = () => AsyncIterable<Uint8Array>;

/** Canonical name of an encoding in the WHATWG standard. Throws CodedError UNKNOWN_CHARSET. */
function encodingNamed(label: string): string {
  // The standard maps ASCII to Windows-1252, but non-ASCII text declared as ASCII is usually UTF-8.
  if (/^(us-)?ascii$/i.test(label.trim())) return 'utf-8';
  try {
    return new TextDecoder(label).encoding;
  } catch (error) {
    throw new CodedError('UNKNOWN_CHARSET', `The character encoding "${label}" is not known.`, {
      cause: error,
    });
  }
}

/** For users' files and form fields. A byte order mark overrides `declared`. Throws CodedError BAD_ENCODING or UNKNOWN_CHARSET. */
export function decodeText(bytes: Uint8Array, declared?: string): string {
  const unicode = unicodeEncodingOf(bytes, declared);
  if (unicode !== null) return decodeAs(bytes, unicode);
  if (isUtf8(bytes)) return decodeAs(bytes, 'utf-8');
  const detector = new WesternTextDetector();
  detector.push(bytes);
  detector.end();
  return decodeAs(bytes, westernEncoding);
}

/** For text from programs: UTF-8 or UTF-16 unless declared. Throws CodedError BAD_ENCODING or UNKNOWN_CHARSET. */
export function decodeUnicode(bytes: Uint8Array, declared?: string): string {
  return decodeAs(bytes, unicodeEncodingOf(bytes, declared) ?? 'utf-8');
}

/** Detects the encoding of a text that is too large for memory. `presumed`: the encoding to use if it is not Unicode. */
export async function findEncoding(read: ReadAgain, declared?: string, presumed?: string): Promise<string> {
  const unicode = unicodeEncodingOf(await headOf(read), declared);
  if (unicode !== null) return unicode;
  if (await isUtf8Stream(read())) return 'utf-8';
  if (presumed !== undefined) return encodingNamed(presumed);
  const detector = new WesternTextDetector();
  for await (const piece of read()) detector.push(piece);
  detector.end();
  return westernEncoding;
}

/** `encoding`: from `findEncoding`. Removes a byte order mark. Throws CodedError BAD_ENCODING. */
export async function* decodeStream(
  pieces: AsyncIterable<Uint8Array>,
  encoding: string,
): AsyncGenerator<string, void, undefined> {
  const decode = newDecoder(encoding);
  for await (const piece of pieces) {
    const text = decode(piece, true);
    if (text !== '') yield text;
  }
  const rest = decode(new Uint8Array(0), false);
  if (rest !== '') yield rest;
}

const headBytes = 4;

async function headOf(read: ReadAgain): Promise<Uint8Array> {
  let head = Buffer.alloc(0);
  for await (const piece of read()) {
    head = Buffer.concat([head, piece.subarray(0, headBytes)]);
    if (head.length >= headBytes) break;
  }
  return head;
}

async function isUtf8Stream(pieces: AsyncIterable<Uint8Array>): Promise<boolean> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let isWithinCharacter = false;
  try {
    for await (const piece of pieces) {
      // Most pieces are ASCII, and this check is ten times as fast.
      if (!isWithinCharacter && isAscii(piece)) continue;
      decoder.decode(piece, { stream: true });
      isWithinCharacter = (piece.at(-1) ?? 0) >= 0x80;
    }
    decoder.decode();
    return true;
  } catch (error) {
    if (error instanceof TypeError) return false;
    throw error;
  }
}

/** Determined by the byte order mark, the declaration, or the NUL beside the first letter in UTF-16. Null: none of these. */
function unicodeEncodingOf(bytes: Uint8Array, declared: string | undefined): string | null {
  const [a = -1, b = -1, c = -1, d = -1] = bytes;
  if (a === 0xef && b === 0xbb && c === 0xbf) return 'utf-8';
  const isWide = c === 0 && (d === 0 || (a === 0 && b === 0));
  if ((isWide && (b === 0 || b === 0xfe)) || (a === 0 && b === 0 && c === 0xfe && d === 0xff)) {
    throw new CodedError('BAD_ENCODING', 'This is UTF-32 or no text: UTF-8 and UTF-16 are read.');
  }
  if (a === 0xff && b === 0xfe) return 'utf-16le';
  if (a === 0xfe && b === 0xff) return 'utf-16be';
  const named = declared === undefined ? null : encodingNamed(declared);
  // The standard reads `utf-16` as little-endian, although the label names no byte order.
  if (named !== null && !(named === 'utf-16le' && a === 0 && !/le$/i.test(declared ?? ''))) return named;
  if (a > 0 && b === 0) return 'utf-16le';
  if (a === 0 && b > 0) return 'utf-16be';
  return named;
}

function decodeAs(bytes: Uint8Array, encoding: string): string {
  return newDecoder(encoding)(bytes, false);
}

/** Returns a streaming decoder. `more`: further pieces follow. */
function newDecoder(encoding: string): (bytes: Uint8Array, more: boolean) => string {
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (bytes, more) => {
    try {
      return decoder.decode(bytes, { stream: more });
    } catch (error) {
      throw new CodedError('BAD_ENCODING', `The text is not valid ${encoding.toUpperCase()}.`, {
        cause: error,
      });
    }
  };
}

/** The first line of a key, passphrase or token file. Throws CodedError BAD_ENCODING. */
export function secretLine(bytes: Uint8Array): string {
  const [first = ''] = decodeText(bytes).split(/\r?\n|\r/);
  return first;
}

/** Decodes hex digits, ignoring case and separators. Null unless they are `length` bytes. */
export function hexSecret(bytes: Uint8Array, length: number): Uint8Array | null {
  let text: string;
  try {
    text = decodeText(bytes);
  } catch {
    return null;
  }
  const digits = text.replace(/[\s:-]/g, '');
  return digits.length === length * 2 && /^[0-9a-f]*$/i.test(digits) ? Buffer.from(digits, 'hex') : null;
}
