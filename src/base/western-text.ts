/**
 * Detects and decodes Windows-1252. Many code pages differ in a few letters only, so a text counts as Windows-1252 only if every other plausible
 * code page gives the same characters.
 */
import { CodedError } from './errors.ts';

export const westernEncoding = 'windows-1252';

/** Code pages that texts are commonly confused with. */
const rivals = [
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
  'windows-1257',
  'iso-8859-15',
  'macintosh',
];

interface CodePage {
  readonly name: string;
  /** Characters of 0x80 to 0xFF. */
  readonly characters: readonly string[];
  isPossible: boolean;
  /** First difference from Windows-1252. */
  difference: { readonly line: number; readonly byte: number } | null;
}

/** Characters that join words without a space. */
const joiners = /[\u2018\u2019\u201c\u201d\u00ab\u00bb\u2013\u2014\u2026\u00a0\u00ad]+/u;
/** Signs next to a word or number: `“`, `€`, `©`, `°C`, `m²`, `1ª`. */
const edges =
  /^[\p{P}\p{Sc}\u00a9\u00ae\u00b0\u00b1]+|[\p{P}\p{Sc}\u00a9\u00ae\u2122\u00b0\u00aa\u00ba\u00b2\u00b3]+$/gu;
const oneScript = /^(?:\p{Script=Latin}+|\p{Script=Cyrillic}+|\p{Script=Greek}+)$/u;
/** A non-ASCII capital after a small letter, as in `cafÈ`: `café` in another code page. */
const strangeCapital = /\p{Ll}(?![A-Z])\p{Lu}/u;
const ligature = /[\u00aa\u00ba\ufb01\ufb02]/;
const control = /[\x80-\x9f\ufffd]/;
/** Three accented letters in a row: typical of other scripts decoded as Windows-1252. */
const manyAccents = /[\u0080-\uffff]{3}/;
const longestWordBytes = 64;

export class WesternTextDetector {
  readonly #western: CodePage = newCodePage(westernEncoding);
  readonly #rivals: readonly CodePage[] = rivals.map(newCodePage);
  #line = 1;
  #word: number[] = [];
  #hasAccent = false;
  /** Line of the first word that cannot be Windows-1252. */
  #faultLine: number | null = null;

  push(bytes: Uint8Array): void {
    for (const byte of bytes) {
      const isLetter = byte >= 0x80 || (byte >= 0x41 && byte <= 0x5a) || (byte >= 0x61 && byte <= 0x7a);
      if (isLetter && this.#word.length < longestWordBytes) {
        this.#word.push(byte);
        if (byte >= 0x80) this.#hasAccent = true;
        continue;
      }
      this.#endWord();
      if (byte === 0x0a) this.#line += 1;
    }
  }

  /** Throws CodedError BAD_ENCODING if the text may have another encoding. */
  end(): void {
    this.#endWord();
    if (this.#faultLine !== null) {
      throw new CodedError('BAD_ENCODING', `Line ${this.#faultLine} is neither UTF-8 nor Windows-1252.`);
    }
    const rival = this.#rivals.find(({ isPossible, difference }) => isPossible && difference !== null);
    if (rival === undefined || rival.difference === null) return;
    const { line, byte } = rival.difference;
    const hex = byte.toString(16).toUpperCase();
    const [own, other] = [this.#western, rival].map(({ characters }) => characters[byte - 0x80]);
    throw new CodedError(
      'BAD_ENCODING',
      `Line ${line} is not UTF-8, and its byte 0x${hex} may be "${own}" (${westernEncoding}) or "${other}" (${rival.name}).`,
    );
  }

  #endWord(): void {
    const word = this.#word;
    if (word.length === 0) return;
    this.#word = [];
    if (!this.#hasAccent) return;
    this.#hasAccent = false;
    const text = read(word, this.#western);
    if (manyAccents.test(text) || hasUtf8(word) || !isWord(text)) this.#faultLine ??= this.#line;
    for (const rival of this.#rivals) {
      if (!rival.isPossible) continue;
      const other = read(word, rival);
      rival.isPossible = isWord(other);
      const at = word.findIndex((_byte, place) => text[place] !== other[place]);
      if (at >= 0) rival.difference ??= { line: this.#line, byte: word[at] ?? 0 };
    }
  }
}

function newCodePage(name: string): CodePage {
  const bytes = Uint8Array.from({ length: 128 }, (_, at) => at + 0x80);
  const text = new TextDecoder(name).decode(bytes);
  return { name, characters: [...text], isPossible: true, difference: null };
}

function read(word: readonly number[], { characters }: CodePage): string {
  return word
    .map((byte) => (byte < 0x80 ? String.fromCharCode(byte) : (characters[byte - 0x80] ?? '\ufffd')))
    .join('');
}

function isWord(text: string): boolean {
  if (control.test(text)) return false;
  return text.split(joiners).every((part) => {
    const core = part.replace(edges, '');
    return core === '' || (oneScript.test(core) && !strangeCapital.test(core) && !ligature.test(core));
  });
}

/** Whether a word contains UTF-8 sequences, which indicates mixed encodings. */
function hasUtf8(word: readonly number[]): boolean {
  return word.some((byte, at) => {
    const next = word[at + 1] ?? 0;
    return (byte === 0xc2 || byte === 0xc3) && next >= 0x80 && next < 0xc0;
  });
}
