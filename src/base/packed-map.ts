import {
  type Binary,
  binaryOf,
  entryEnd,
  fieldBytes,
  fieldEnd,
  fieldStart,
  isField,
  keyAt,
  keyBytes,
  mostShared,
  moveEntries,
  type Page,
  pageBytes,
  pageOf,
  reshare,
  resize,
  sharedAt,
  textOf,
  valueAt,
  valueField,
  wholeKeyAt,
  writeKey,
  writeLength,
} from './packed-page.ts';
import { firstAbove } from './sorted.ts';

/**
 * A sorted map from texts to bytes, for millions of small entries. They lie in pages outside the heap, so that they take about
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
  /** Bytes that `#sought` shares with the key before that position, and with the key there. */
  #before = 0;
  #after = 0;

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
    const page = known ?? this.#insert(binary, fieldBytes(value.length));
    const at = valueField(page.bytes, this.#at);
    if (known !== undefined) resize(page, at, fieldEnd(page.bytes, at) - at, fieldBytes(value.length));
    page.bytes.set(value, writeLength(page.bytes, at, value.length));
    if (isOverfull(page)) this.#relieve(page);
  }

  /** False if there was no such entry. Pages are freed when they are empty, not merged. */
  delete(key: string): boolean {
    const binary = binaryOf(key);
    const page = this.#find(binary);
    if (page === undefined) return false;
    const end = entryEnd(page.bytes, this.#at);
    if (end < page.used) reshare(page, end, Math.min(this.#before, sharedAt(page.bytes, end)), binary);
    resize(page, this.#at, end - this.#at, 0);
    this.#size--;
    if (--page.count > 0) return true;
    this.#pages.splice(this.#page, 1);
    if (this.#pages[0] !== undefined) this.#pages[0].from = '';
    this.#sought = null;
    return true;
  }

  /** Deletes the entries whose keys begin with the prefix. Reads only the first and the last of their pages. */
  deleteAll(prefix: string): void {
    this.#find(binaryOf(prefix));
    const second = this.#page + 1;
    // UTF-8 does not use this byte.
    this.#find(`${binaryOf(prefix)}\xff`);
    for (const { count } of this.#pages.splice(second, Math.max(0, this.#page - second))) this.#size -= count;
    this.#sought = null;
    for (const [key] of [...this.entries(prefix)]) this.delete(key);
  }

  /** The entries whose keys begin with the prefix, in order. `from`: the lowest key, which must begin with it too. */
  *entries(prefix = '', from = prefix): Generator<readonly [key: string, value: Uint8Array]> {
    const binary = binaryOf(prefix);
    let key = binaryOf(from);
    this.#find(key);
    for (let [number, at] = [this.#page, this.#at]; ; [number, at] = [number + 1, 0]) {
      const page = this.#pages[number];
      if (page === undefined) return;
      for (; at < page.used; at = entryEnd(page.bytes, at)) {
        key = keyAt(page.bytes, at, key);
        if (!key.startsWith(binary)) return;
        yield [textOf(key), valueAt(page.bytes, at)];
      }
    }
  }

  /** The keys of the entries with that value. Reads all entries, but much faster than `entries`. */
  keysWith(value: Uint8Array): readonly string[] {
    const keys: string[] = [];
    for (const { bytes, used } of this.#pages) {
      for (let at = 0; at < used;) {
        const field = valueField(bytes, at);
        if (isField(bytes, field, value)) keys.push(textOf(wholeKeyAt(bytes, at)));
        at = fieldEnd(bytes, field);
      }
    }
    return keys;
  }

  /** Total length of the values whose keys are from `from` up to, but without, `below`. */
  valueBytes(from: string, below: string): number {
    this.#find(binaryOf(below));
    const [lastPage, end] = [this.#page, this.#at];
    this.#find(binaryOf(from));
    let total = 0;
    for (let [number, at] = [this.#page, this.#at]; number <= lastPage; [number, at] = [number + 1, 0]) {
      const page = this.#pages[number];
      for (; page !== undefined && at < (number < lastPage ? page.used : end); at = entryEnd(page.bytes, at))
        total += entryEnd(page.bytes, at) - fieldStart(page.bytes, valueField(page.bytes, at));
    }
    return total;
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

  /** Moves the position to the key. Returns its page if the key is there. */
  #find(key: Binary): Page | undefined {
    this.#rewind(key);
    const page = this.#pages[this.#page];
    if (page === undefined) return undefined;
    const { bytes, used } = page;
    let at = this.#at;
    let before = this.#before;
    let isFound = false;
    for (; at < used; at = entryEnd(bytes, at)) {
      let common = sharedAt(bytes, at);
      // It shares the byte that makes the entry before it lower than the key, so it is lower too.
      if (common > before) continue;
      this.#after = common;
      if (common < before) break;
      let own = fieldStart(bytes, at + 1);
      const end = fieldEnd(bytes, at + 1);
      for (; own < end && common < key.length && bytes[own] === key.charCodeAt(common); own++) common++;
      this.#after = Math.min(common, mostShared);
      isFound = common === key.length && own === end;
      if (common === key.length || (own < end && (bytes[own] ?? 0) > key.charCodeAt(common))) break;
      before = this.#after;
    }
    this.#at = at;
    this.#before = before;
    return isFound ? page : undefined;
  }

  /** Moves the position to the start of the key's page, unless it is in that page and before the key. */
  #rewind(key: Binary): void {
    const last = this.#sought;
    const next = this.#pages[this.#page + 1];
    this.#sought = key;
    const common = last === null ? -1 : commonIfAscending(last, key);
    if (common >= 0 && (next === undefined || key < next.from)) {
      this.#before = Math.min(common, this.#before);
    } else {
      this.#page = Math.max(0, firstAbove(this.#pages, ({ from }) => from > key) - 1);
      this.#at = 0;
      this.#before = 0;
    }
  }

  /** Inserts the key at the position, with room for a value. Behind a full last page it begins a new one, so that ascending keys fill theirs. */
  #insert(key: Binary, valueBytes: number): Page {
    let page = this.#pages[this.#page];
    const isBehindAll = this.#page === this.#pages.length - 1 && this.#at === page?.used;
    if (page === undefined || (isBehindAll && page.used + keyBytes(key.length) + valueBytes > pageBytes)) {
      // A copy, since a substring keeps its whole text in memory.
      page = pageOf(page === undefined ? '' : structuredClone(key), new Uint8Array(0), 0);
      this.#page = this.#pages.push(page) - 1;
      this.#at = 0;
      this.#before = 0;
    }
    const at = this.#at;
    const shared = this.#before;
    if (at < page.used) reshare(page, at, this.#after, key);
    resize(page, at, 0, keyBytes(key.length - shared) + valueBytes);
    writeKey(page.bytes, at, shared, key.length - shared, key, key.length);
    page.count++;
    this.#size++;
    return page;
  }

  /** Fills the page before, if that has much room: splitting alone leaves pages half empty where keys ascend in the middle of the map. */
  #relieve(page: Page): void {
    const previous = this.#pages[this.#page - 1];
    const rest =
      previous !== undefined && previous.used <= pageBytes * 0.75 ? moveEntries(page, previous) : page;
    if (isOverfull(rest)) this.#split(rest);
    else this.#pages[this.#page] = rest;
    this.#sought = null;
  }

  /** Replaces the page of the position by pages that are about half full. A large entry gets one of its own. */
  #split({ from, bytes, used }: Page): void {
    const parts: Page[] = [];
    for (let start = 0; start < used;) {
      let [end, count] = [entryEnd(bytes, start), 1];
      for (; end < used && end - start < used / 2 && entryEnd(bytes, end) - start <= pageBytes; count++)
        end = entryEnd(bytes, end);
      const part = pageOf(start === 0 ? from : wholeKeyAt(bytes, start), bytes.subarray(start, end), count);
      reshare(part, 0, 0, part.from);
      parts.push(part);
      start = end;
    }
    this.#pages.splice(this.#page, 1, ...parts);
  }
}

function isOverfull({ used, count }: Page): boolean {
  return used > pageBytes && count > 1;
}

/** Length of the common prefix, or -1 if `key` is below `last`. */
function commonIfAscending(last: Binary, key: Binary): number {
  const most = Math.min(last.length, key.length);
  for (let at = 0; at < most; at++) {
    const difference = key.charCodeAt(at) - last.charCodeAt(at);
    if (difference !== 0) return difference > 0 ? at : -1;
  }
  return most === last.length ? most : -1;
}
