import { firstAbove } from './sorted.ts';

/** A search reads half a page, and a page costs about 250 bytes besides its content. */
const pageBytes = 2_048;
/** A shorter length takes one byte; any other takes this mark and four bytes. */
const longLength = 255;
const nonAscii = /[\u0080-\uffff]/;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** A key's UTF-8, one byte in each character, so that keys compare as their bytes do. */
type Binary = string;

/** Entries in the order of their keys, each as length and bytes of the key, then of the value. */
interface Page {
  /** No key of the page is lower, and all keys of earlier pages are. */
  from: Binary;
  bytes: Uint8Array;
  used: number;
  count: number;
  /** A copy of the map may use the same bytes. */
  isShared: boolean;
}

/**
 * A sorted map from texts to bytes, for millions of small entries. They lie in pages outside the heap, so that they take little more than
 * their own size and cost the garbage collector nothing. Keys are in the order of their UTF-8; ascending ones are inserted fastest.
 *
 * Returned values are views, and like iterations they are valid until the next change.
 */
export class PackedMap {
  #pages: Page[] = [];
  #size = 0;
  /** Where the last search ended: the first entry of that page whose key is not below `#sought`. */
  #page = 0;
  #at = 0;
  #sought: Binary | null = null;

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  get size(): number {
    return this.#size;
  }

  get(key: string): Uint8Array | undefined {
    const page = this.#find(binaryOf(key));
    return page && valueAt(page.bytes, this.#at);
  }

  set(key: string, value: Uint8Array): void {
    const binary = binaryOf(key);
    const known = this.#find(binary);
    const size = fieldBytes(binary.length) + fieldBytes(value.length);
    const page = this.#pageWithRoom(binary, size, known !== undefined);
    const at = this.#at;
    resize(page, at, known === undefined ? 0 : entryEnd(page.bytes, at) - at, size);
    if (known === undefined) {
      page.count++;
      this.#size++;
    }
    const { bytes } = page;
    const start = writeLength(bytes, at, binary.length);
    for (let i = 0; i < binary.length; i++) bytes[start + i] = binary.charCodeAt(i);
    bytes.set(value, writeLength(bytes, start + binary.length, value.length));
    if (page.used > pageBytes && page.count > 1) this.#split(page);
  }

  /** False if there was no such entry. Pages are freed when they are empty, not merged. */
  delete(key: string): boolean {
    const page = this.#find(binaryOf(key));
    if (page === undefined) return false;
    resize(page, this.#at, entryEnd(page.bytes, this.#at) - this.#at, 0);
    this.#size--;
    if (--page.count > 0) return true;
    this.#pages.splice(this.#page, 1);
    if (this.#pages[0] !== undefined) this.#pages[0].from = '';
    this.#sought = null;
    return true;
  }

  /** The entries whose keys begin with the prefix, in order. */
  *entries(prefix = ''): Generator<readonly [key: string, value: Uint8Array]> {
    const binary = binaryOf(prefix);
    this.#find(binary);
    for (let [number, at] = [this.#page, this.#at]; ; [number, at] = [number + 1, 0]) {
      const page = this.#pages[number];
      if (page === undefined) return;
      for (; at < page.used; at = entryEnd(page.bytes, at)) {
        const key = keyAt(page.bytes, at);
        if (!key.startsWith(binary)) return;
        yield [textOf(key), valueAt(page.bytes, at)];
      }
    }
  }

  /** Number of keys from `from` up to, but without, `below`. Reads two pages. */
  count(from: string, below: string): number {
    const [first, before] = this.#rankOf(from);
    const [last, within] = this.#rankOf(below);
    let count = within - before;
    for (let number = first; number < last; number++) count += this.#pages[number]?.count ?? 0;
    return count;
  }

  /** Later changes of either map do not affect the other. A page is copied only when it changes. */
  copy(): PackedMap {
    const copy = new PackedMap();
    copy.#size = this.#size;
    for (const page of this.#pages) page.isShared = true;
    copy.#pages = this.#pages.map(({ from, bytes, used, count }) => ({
      from,
      bytes,
      used,
      count,
      isShared: true,
    }));
    return copy;
  }

  #rankOf(key: string): readonly [page: number, entries: number] {
    this.#find(binaryOf(key));
    const page = this.#pages[this.#page];
    let entries = 0;
    for (let at = 0; page !== undefined && at < this.#at; at = entryEnd(page.bytes, at)) entries++;
    return [this.#page, entries];
  }

  /** Moves the position to the key. Returns its page if the key is there. */
  #find(key: Binary): Page | undefined {
    const pages = this.#pages;
    const next = pages[this.#page + 1];
    if (this.#sought === null || key < this.#sought || (next !== undefined && key >= next.from)) {
      this.#page = Math.max(0, firstAbove(pages, ({ from }) => from > key) - 1);
      this.#at = 0;
    }
    this.#sought = key;
    const page = pages[this.#page];
    if (page === undefined) return undefined;
    const { bytes, used } = page;
    // All keys between these two begin with what they have in common.
    const known = commonLength(page.from, pages[this.#page + 1]?.from ?? '');
    let at = this.#at;
    let order = -1;
    while (at < used) {
      const start = fieldStart(bytes, at);
      const end = fieldEnd(bytes, at);
      order = compare(bytes, start, end, key, known);
      if (order >= 0) break;
      at = fieldEnd(bytes, end);
    }
    this.#at = at;
    return order === 0 ? page : undefined;
  }

  /** The page of the position; a new one for a key behind a full page, so that ascending keys fill their pages. */
  #pageWithRoom(key: Binary, size: number, isKnown: boolean): Page {
    const page = this.#pages[this.#page];
    const isLast = this.#page === this.#pages.length - 1;
    if (page !== undefined && (isKnown || !isLast || this.#at < page.used || page.used + size <= pageBytes))
      return page;
    const made = pageOf(page === undefined ? '' : key, new Uint8Array(0), 0);
    this.#page = this.#pages.push(made) - 1;
    this.#at = 0;
    return made;
  }

  /** Replaces the page of the position by pages that are about half full. A large entry gets one of its own. */
  #split({ from, bytes, used }: Page): void {
    const parts: Page[] = [];
    for (let start = 0; start < used; ) {
      let [end, count] = [entryEnd(bytes, start), 1];
      for (; end < used && end - start < used / 2 && entryEnd(bytes, end) - start <= pageBytes; count++)
        end = entryEnd(bytes, end);
      parts.push(pageOf(start === 0 ? from : keyAt(bytes, start), bytes.subarray(start, end), count));
      start = end;
    }
    this.#pages.splice(this.#page, 1, ...parts);
    this.#sought = null;
  }
}

function binaryOf(key: string): Binary {
  return nonAscii.test(key) ? charactersOf(encoder.encode(key)) : key;
}

function textOf(key: Binary): string {
  return nonAscii.test(key) ? decoder.decode(Uint8Array.from(key, (byte) => byte.charCodeAt(0))) : key;
}

function charactersOf(bytes: Uint8Array): Binary {
  const piece = 4_096;
  let text = '';
  for (let at = 0; at < bytes.length; at += piece)
    text += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + piece));
  return text;
}

function pageOf(from: Binary, entries: Uint8Array, count: number): Page {
  const bytes = new Uint8Array(Math.max(pageBytes, entries.length));
  bytes.set(entries);
  return { from, bytes, used: entries.length, count, isShared: false };
}

/** Makes the `before` bytes at that position `after` bytes long, and the page writable. */
function resize(page: Page, at: number, before: number, after: number): void {
  const used = page.used - before + after;
  if (page.isShared || used > page.bytes.length) {
    const own = new Uint8Array(Math.max(page.bytes.length, used + (used >> 3)));
    own.set(page.bytes);
    page.bytes = own;
    page.isShared = false;
  }
  if (before !== after && at + before < page.used) page.bytes.copyWithin(at + after, at + before, page.used);
  page.used = used;
}

function fieldBytes(length: number): number {
  return length + (length < longLength ? 1 : 5);
}

/** Returns where the field's bytes begin. */
function writeLength(bytes: Uint8Array, at: number, length: number): number {
  bytes[at] = Math.min(length, longLength);
  if (length >= longLength) new DataView(bytes.buffer).setUint32(at + 1, length);
  return fieldStart(bytes, at);
}

function fieldStart(bytes: Uint8Array, at: number): number {
  return at + (bytes[at] === longLength ? 5 : 1);
}

function fieldEnd(bytes: Uint8Array, at: number): number {
  const length = bytes[at] ?? 0;
  return length < longLength ? at + 1 + length : at + 5 + new DataView(bytes.buffer).getUint32(at + 1);
}

function entryEnd(bytes: Uint8Array, at: number): number {
  return fieldEnd(bytes, fieldEnd(bytes, at));
}

function keyAt(bytes: Uint8Array, at: number): Binary {
  return charactersOf(bytes.subarray(fieldStart(bytes, at), fieldEnd(bytes, at)));
}

function valueAt(bytes: Uint8Array, at: number): Uint8Array {
  const field = fieldEnd(bytes, at);
  return bytes.subarray(fieldStart(bytes, field), fieldEnd(bytes, field));
}

function commonLength(one: Binary, other: Binary): number {
  const most = Math.min(one.length, other.length);
  let length = 0;
  while (length < most && one.charCodeAt(length) === other.charCodeAt(length)) length++;
  return length;
}

/** Negative if `bytes[start, end)` is the lower key. The first `known` bytes are equal. */
function compare(bytes: Uint8Array, start: number, end: number, key: Binary, known: number): number {
  const shared = Math.min(end - start, key.length);
  for (let i = known; i < shared; i++) {
    const difference = (bytes[start + i] ?? 0) - key.charCodeAt(i);
    if (difference !== 0) return difference;
  }
  return end - start - key.length;
}
