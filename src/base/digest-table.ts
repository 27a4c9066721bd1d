import { assert } from './assert.ts';

const digestChars = 64;
const digestBytes = digestChars / 2;
const wordBytes = 4;
const numberBytes = 8;
const pageRows = 128;
const digits = '0123456789abcdef';
/** By character code; -1 for other characters. */
const digitValues = Int8Array.from({ length: 128 }, (_, code) => digits.indexOf(String.fromCharCode(code)));

// Scratch space: the digest of the last search, and the characters of one that is listed.
const sought = new DataView(new ArrayBuffer(digestBytes));
const codes = Array.from({ length: digestChars }, () => 0);

/** Never empty. A row is the bytes of a digest, and then its numbers. */
interface Page {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  count: number;
  /** The beginning of its first digest, so that a search among the pages rarely reads their bytes. */
  lead: number;
}

/**
 * Rows of numbers by SHA-256, which is given as 64 lower-case hex digits. They lie in sorted pages outside the heap, and take a fraction of
 * the memory of a `Map`. Without columns it is a set.
 */
export class DigestTable {
  readonly #columns: number;
  readonly #rowBytes: number;
  readonly #pages: Page[] = [];
  #size = 0;
  /** Where the last search ended: the first row of that page that is not below `sought`. */
  #page = 0;
  #row = 0;

  constructor(columns = 0) {
    this.#columns = columns;
    this.#rowBytes = digestBytes + columns * numberBytes;
  }

  get size(): number {
    return this.#size;
  }

  has(digest: string): boolean {
    return seek(digest) && this.#find() !== undefined;
  }

  get(digest: string): readonly number[] | undefined {
    const page = seek(digest) ? this.#find() : undefined;
    if (page === undefined) return undefined;
    const numbers: number[] = [];
    for (let column = 0; column < this.#columns; column++)
      numbers.push(page.view.getFloat64(this.#offsetOf(column)));
    return numbers;
  }

  /** Inserts or replaces. */
  set(digest: string, numbers: readonly number[] = []): void {
    const isValid = seek(digest) && numbers.length === this.#columns;
    assert(isValid, 'a row has a digest, and a number in each column');
    const { view } = this.#find() ?? this.#insert();
    for (let column = 0; column < this.#columns; column++)
      view.setFloat64(this.#offsetOf(column), numbers[column] ?? 0);
  }

  /** Pages are freed when they are empty, not merged. */
  delete(digest: string): void {
    const page = seek(digest) ? this.#find() : undefined;
    if (page === undefined) return;
    const at = this.#row * this.#rowBytes;
    page.bytes.copyWithin(at, at + this.#rowBytes, page.count * this.#rowBytes);
    page.lead = leadOf(page.view);
    this.#size--;
    if (--page.count === 0) this.#pages.splice(this.#page, 1);
  }

  /**
   * In order, from the first one above `after`, which is a digest or the beginning of one. The table may change meanwhile: a row that exists
   * all the time is listed once, and others at most once.
   */
  *digests(after = ''): Generator<string, void, undefined> {
    for (let last: string | undefined = after; last !== undefined;) {
      const some = this.#restOfPage(last);
      yield* some;
      last = some.at(-1);
    }
  }

  /** Empty only if no digest is above `after`. */
  #restOfPage(after: string): readonly string[] {
    const isValid = seek(after.padEnd(digestChars, '0'));
    assert(isValid, 'a listing begins at hex digits');
    if (this.#find() !== undefined && after.length === digestChars) this.#row++;
    const isAtEnd = this.#row === this.#pages[this.#page]?.count;
    const page = this.#pages[this.#page + (isAtEnd ? 1 : 0)];
    const digests: string[] = [];
    for (let row = isAtEnd ? 0 : this.#row; page !== undefined && row < page.count; row++)
      digests.push(digestAt(page, row * this.#rowBytes));
    return digests;
  }

  /** Moves the position to `sought`. Returns its page if it is there. */
  #find(): Page | undefined {
    this.#page = this.#pageOfSought();
    this.#row = 0;
    const page = this.#pages[this.#page];
    if (page === undefined) return undefined;
    for (let end = page.count; this.#row < end;) {
      const middle = (this.#row + end) >>> 1;
      const order = compare(page, middle * this.#rowBytes);
      if (order > 0) end = middle;
      else this.#row = order < 0 ? middle + 1 : middle;
      if (order === 0) return page;
    }
    return undefined;
  }

  /** The last page that does not begin above `sought`, or else the first. */
  #pageOfSought(): number {
    const lead = leadOf(sought);
    let from = 0;
    for (let to = this.#pages.length; to - from > 1;) {
      const middle = (from + to) >>> 1;
      const page = this.#pages[middle];
      if (page !== undefined && (page.lead - lead || compare(page, 0)) <= 0) from = middle;
      else to = middle;
    }
    return from;
  }

  /** Inserts `sought` at the position. */
  #insert(): Page {
    const page = this.#pageWithRoom();
    const at = this.#row * this.#rowBytes;
    page.bytes.copyWithin(at + this.#rowBytes, at, page.count * this.#rowBytes);
    for (let word = 0; word < digestBytes; word += wordBytes)
      page.view.setInt32(at + word, sought.getInt32(word));
    page.lead = leadOf(page.view);
    page.count++;
    this.#size++;
    return page;
  }

  /** Splits a full page, and the position follows. Behind all rows it begins an empty one, so that ascending digests fill their pages. */
  #pageWithRoom(): Page {
    const page = this.#pages[this.#page];
    if (page !== undefined && page.count < pageRows) return page;
    const bytes = new Uint8Array(pageRows * this.#rowBytes);
    const added: Page = { bytes, view: new DataView(bytes.buffer), count: 0, lead: 0 };
    this.#pages.splice(this.#page + 1, 0, added);
    if (page === undefined) return added;
    const isBehindAll = this.#row === pageRows && added === this.#pages.at(-1);
    page.count = isBehindAll ? pageRows : Math.floor(pageRows / 2);
    added.count = pageRows - page.count;
    bytes.set(page.bytes.subarray(page.count * this.#rowBytes));
    added.lead = leadOf(added.view);
    if (this.#row < page.count) return page;
    this.#page++;
    this.#row -= page.count;
    return added;
  }

  #offsetOf(column: number): number {
    return this.#row * this.#rowBytes + digestBytes + column * numberBytes;
  }
}

export function isDigest(text: string): boolean {
  return seek(text);
}

/** Sets `sought`. False if the text is no digest. */
function seek(text: string): boolean {
  if (text.length !== digestChars) return false;
  for (let at = 0; at < digestChars; at += 2 * wordBytes) {
    let word = 0;
    for (let char = at; char < at + 2 * wordBytes; char++) {
      const digit = digitValues[text.charCodeAt(char)] ?? -1;
      if (digit < 0) return false;
      word = (word << 4) | digit;
    }
    sought.setInt32(at / 2, word);
  }
  return true;
}

function digestAt({ view }: Page, at: number): string {
  for (let byte = 0; byte < digestBytes; byte++) {
    const value = view.getUint8(at + byte);
    codes[2 * byte] = digits.charCodeAt(value >> 4);
    codes[2 * byte + 1] = digits.charCodeAt(value & 15);
  }
  return String.fromCharCode(...codes);
}

/** Positive if the digest at that offset is above `sought`, 0 if they are equal. */
function compare({ view }: Page, at: number): number {
  for (let word = 0; word < digestBytes; word += wordBytes) {
    const own = view.getUint32(at + word);
    const other = sought.getUint32(word);
    if (own !== other) return own > other ? 1 : -1;
  }
  return 0;
}

/** 30 bits, which V8 stores without an allocation. */
function leadOf(view: DataView): number {
  return view.getUint32(0) >>> 2;
}
