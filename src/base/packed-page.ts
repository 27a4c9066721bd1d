/** The bytes of a page of `PackedMap`. */

/** A search reads half a page, and a page costs about 250 bytes besides its content. */
export const pageBytes = 2_048;
/** A shorter length takes one byte; any other takes this mark and four bytes. */
const longLength = 255;
/** The most that one byte can count. */
export const mostShared = 255;
const nonAscii = /[\u0080-\uffff]/;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** A key's UTF-8, one byte in each character, so that keys compare as their bytes do. */
export type Binary = string;

/**
 * Entries in the order of their keys. An entry is the number of bytes that its key shares with the one before, as many as possible; then
 * length and bytes of the rest of the key; then those of the value.
 */
export interface Page {
  /** No key of the page is lower, and all keys of earlier pages are. */
  from: Binary;
  bytes: Uint8Array;
  used: number;
  count: number;
  /** A copy of the map may use the same bytes. */
  isShared: boolean;
}

export function binaryOf(key: string): Binary {
  return nonAscii.test(key) ? charactersOf(encoder.encode(key)) : key;
}

export function textOf(key: Binary): string {
  return nonAscii.test(key) ? decoder.decode(Uint8Array.from(key, (byte) => byte.charCodeAt(0))) : key;
}

function charactersOf(bytes: Uint8Array): Binary {
  const piece = 4_096;
  let text = '';
  for (let at = 0; at < bytes.length; at += piece)
    text += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + piece));
  return text;
}

export function pageOf(from: Binary, entries: Uint8Array, count: number): Page {
  const bytes = new Uint8Array(Math.max(pageBytes, entries.length));
  bytes.set(entries);
  return { from, bytes, used: entries.length, count, isShared: false };
}

/** Makes the `before` bytes at that position `after` bytes long, and the page writable. */
export function resize(page: Page, at: number, before: number, after: number): void {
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

export function fieldBytes(length: number): number {
  return length + (length < longLength ? 1 : 5);
}

/** Returns where the field's bytes begin. */
export function writeLength(bytes: Uint8Array, at: number, length: number): number {
  bytes[at] = Math.min(length, longLength);
  if (length >= longLength) new DataView(bytes.buffer).setUint32(at + 1, length);
  return fieldStart(bytes, at);
}

export function fieldStart(bytes: Uint8Array, at: number): number {
  return at + (bytes[at] === longLength ? 5 : 1);
}

export function fieldEnd(bytes: Uint8Array, at: number): number {
  const length = bytes[at] ?? 0;
  return length < longLength ? at + 1 + length : at + 5 + new DataView(bytes.buffer).getUint32(at + 1);
}

export function isField(bytes: Uint8Array, at: number, content: Uint8Array): boolean {
  const start = fieldStart(bytes, at);
  if (fieldEnd(bytes, at) - start !== content.length) return false;
  for (let i = 0; i < content.length; i++) if (bytes[start + i] !== content[i]) return false;
  return true;
}

export function sharedAt(bytes: Uint8Array, at: number): number {
  return bytes[at] ?? 0;
}

export function keyBytes(restLength: number): number {
  return 1 + fieldBytes(restLength);
}

/** Begins an entry, and writes the rest of its key as far as `key[until]`. */
export function writeKey(
  bytes: Uint8Array,
  at: number,
  shared: number,
  restLength: number,
  key: Binary,
  until: number,
): void {
  bytes[at] = shared;
  const start = writeLength(bytes, at + 1, restLength) - shared;
  for (let i = shared; i < until; i++) bytes[start + i] = key.charCodeAt(i);
}

/** Changes how many bytes an entry shares, for another key before it. `key` begins with those that it has shared so far. */
export function reshare(page: Page, at: number, shared: number, key: Binary): void {
  const had = sharedAt(page.bytes, at);
  if (shared === had) return;
  const start = fieldStart(page.bytes, at + 1);
  const end = fieldEnd(page.bytes, at + 1);
  const restLength = end - start + had - shared;
  const keptBytes = Math.min(end - start, restLength);
  resize(page, at, end - at - keptBytes, keyBytes(restLength) - keptBytes);
  writeKey(page.bytes, at, shared, restLength, key, had);
}

/** Appends as many entries as fit to the page before, but not the last one. Returns a page of the rest. */
export function moveEntries(page: Page, previous: Page): Page {
  const { bytes, used } = page;
  let [end, count] = [0, 0];
  for (; count + 1 < page.count && previous.used + entryEnd(bytes, end) <= pageBytes; count++)
    end = entryEnd(bytes, end);
  if (count === 0) return page;
  const at = previous.used;
  const [before, first] = [wholeKeyAt(previous.bytes, lastEntry(previous)), wholeKeyAt(bytes, 0)];
  resize(previous, at, 0, end);
  previous.bytes.set(bytes.subarray(0, end), at);
  previous.count += count;
  reshare(previous, at, sharedBytes(before, first), first);
  const rest = pageOf(wholeKeyAt(bytes, end), bytes.subarray(end, used), page.count - count);
  reshare(rest, 0, 0, rest.from);
  return rest;
}

function lastEntry({ bytes, used }: Page): number {
  let at = 0;
  while (entryEnd(bytes, at) < used) at = entryEnd(bytes, at);
  return at;
}

function sharedBytes(a: Binary, b: Binary): number {
  let shared = 0;
  while (shared < mostShared && shared < a.length && a[shared] === b[shared]) shared++;
  return shared;
}

export function valueField(bytes: Uint8Array, at: number): number {
  return fieldEnd(bytes, at + 1);
}

export function entryEnd(bytes: Uint8Array, at: number): number {
  return fieldEnd(bytes, valueField(bytes, at));
}

/** `before` begins with the bytes that the entry shares. */
export function keyAt(bytes: Uint8Array, at: number, before: Binary): Binary {
  const rest = bytes.subarray(fieldStart(bytes, at + 1), fieldEnd(bytes, at + 1));
  return before.slice(0, sharedAt(bytes, at)) + charactersOf(rest);
}

/** Reads only the entries that contribute to the key. */
export function wholeKeyAt(bytes: Uint8Array, at: number): Binary {
  const sources: number[] = [];
  for (let entry = 0; entry <= at; entry = entryEnd(bytes, entry)) {
    while (sources.length > 0 && sharedAt(bytes, sources.at(-1) ?? 0) >= sharedAt(bytes, entry))
      sources.pop();
    sources.push(entry);
  }
  return sources.reduce((key, entry) => keyAt(bytes, entry, key), '');
}

export function valueAt(bytes: Uint8Array, at: number): Uint8Array {
  const field = valueField(bytes, at);
  return bytes.subarray(fieldStart(bytes, field), fieldEnd(bytes, field));
}
