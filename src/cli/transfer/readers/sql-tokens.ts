/** Splits SQL into tokens as it arrives. */

import { CodedError } from '../../../base/errors.ts';
import { MIB } from '../../../base/limits.ts';

const maxTokenChars = 128 * MIB;

export type SqlToken =
  | { readonly kind: 'word'; readonly text: string }
  /** In backticks or double quotes. Double quotes may also hold a text. */
  | { readonly kind: 'name'; readonly text: string }
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'mark'; readonly text: string };

/** Spaces, comments, and the delimiters of executable comments such as `/*!40101`. */
const passed = /\s+|(?:--(?=\s)|#)[^\r\n]*[\r\n]|\/\*M?!\d*|\*\/|\/\*(?!M?!)[\s\S]*?\*\//y;
const comment = /\/\*|--\s|#/y;
/** A single character class: words of several megabytes occur. */
const word = /[^\s"'`(),;:=*/<>!&|^%~@#?[\]{}\\]+/y;
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', 0: '\0', Z: '\x1a', b: '\b' };

export class SqlTokenizer {
  readonly #take: (token: SqlToken) => void;
  #text = '';
  #at = 0;
  /** The line in which the current token begins. */
  line = 1;
  /** Length at which an incomplete token is tried again. */
  #enough = 0;

  constructor(take: (token: SqlToken) => void) {
    this.#take = take;
  }

  push(part: string): void {
    this.#text = this.#text.slice(this.#at) + part;
    this.#at = 0;
    if (this.#text.length > maxTokenChars)
      throw new CodedError('USAGE', `line ${this.line} of the dump has a value of more than 128 MiB`);
    if (this.#text.length >= this.#enough) this.#cut(false);
  }

  /** False if the last token is incomplete. */
  end(): boolean {
    // Ends a comment without beginning a line.
    this.push('\r');
    this.#cut(true);
    return this.#at === this.#text.length;
  }

  #cut(isEnd: boolean): void {
    this.#enough = 0;
    const { length } = this.#text;
    while (this.#at < length) {
      const begun = this.#at;
      const token = this.#next();
      // The token may continue in the next part.
      if (token === undefined || (this.#at >= length && !isEnd)) {
        this.#at = begun;
        this.#enough = 2 * (length - begun);
        return;
      }
      if (token !== null) this.#take(token);
      for (let at = begun; at < this.#at; at++) if (this.#text.charCodeAt(at) === 0x0a) this.line += 1;
    }
  }

  /** Null: skipped. Undefined: incomplete. */
  #next(): SqlToken | null | undefined {
    passed.lastIndex = this.#at;
    if (passed.test(this.#text)) {
      this.#at = passed.lastIndex;
      return null;
    }
    const first = this.#text[this.#at] ?? '';
    if (first === "'") return this.#quoted('text', first);
    if (first === '"' || first === '`') return this.#quoted('name', first);
    comment.lastIndex = this.#at;
    if (comment.test(this.#text)) return undefined;
    word.lastIndex = this.#at;
    const text = word.exec(this.#text)?.[0] ?? first;
    const kind = /^[^\w$\u0080-\uffff]$/.test(text) ? 'mark' : 'word';
    this.#at += text.length;
    return { kind, text };
  }

  #quoted(kind: 'text' | 'name', quote: string): SqlToken | undefined {
    const source = this.#text;
    const hasEscapes = quote !== '`';
    let text = '';
    let from = this.#at + 1;
    for (let at = from; at < source.length; at++) {
      const unit = source[at];
      if (unit === '\\' && hasEscapes) {
        const escaped = source[at + 1] ?? '';
        text += source.slice(from, at) + (escapes[escaped] ?? escaped);
        at += 1;
        from = at + 1;
      } else if (unit === quote) {
        text += source.slice(from, at);
        if (source[at + 1] !== quote) {
          this.#at = at + 1;
          return { kind, text };
        }
        at += 1;
        from = at;
      }
    }
    return undefined;
  }
}
