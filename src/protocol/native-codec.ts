/**
 * Frames of the native protocol on the node's side: text of a client → checked requests, objects for a client → texts of at most
 * `limits.frameBytes`. docs/protocol.md tells what they mean.
 */
import type { ErrorCode } from '../base/errors.ts';
import { CodedError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { isCompactFrame, jsonOf, unpackCompact } from './compact-frames.ts';
import { repeatedKey, scanJson } from './json-scan.ts';
import type { NativeFrame, NativeReply, NativeRequest } from './native.ts';
import { fieldsOf } from './native-fields.ts';
import { listIn } from './requests.ts';

export type NativeInput =
  | { readonly kind: 'request'; readonly request: NativeRequest }
  /**
   * `reply` says which request to refuse. Without it nobody can be told by number: the connection is to be closed with this
   * code, since an answer that the client waits for would never come.
   */
  | {
      readonly kind: 'invalid';
      readonly reply: { readonly n: number } | { readonly q: number } | null;
      readonly code: ErrorCode;
      readonly text: string;
    };

/** A frame may hold as many requests as a session may have in flight. */
const requestsPerFrame = limits.inFlightPerSession;
const tooManyRequests = invalidFrame(
  'BAD_REQUEST',
  `The frame holds more than ${requestsPerFrame} requests.`,
);
/** An array of flat objects: nothing in a request nests. */
const frameDepth = 2;

/** In the order of the frame. Never throws; a frame that is no JSON, nests, or repeats a key is one `invalid` as a whole. */
export function parseNative(frame: string): readonly NativeInput[] {
  if (frame.length > limits.frameBytes) return [invalidFrame('FRAME_TOO_LARGE', 'The frame is too large.')];
  return isCompactFrame(frame) ? parseCompact(frame) : parseRequests(frame);
}

function parseCompact(frame: string): readonly NativeInput[] {
  const parts = unpackCompact(frame);
  if (parts === null) return [invalidFrame('BAD_REQUEST', 'The compact frame is malformed.')];
  const inputs: NativeInput[] = [];
  for (const part of parts) {
    const isValid = typeof part !== 'string' && 'op' in part && part.low >= 1 && part.low <= part.n;
    if (isValid) inputs.push({ kind: 'request', request: part });
    else inputs.push(...parseRequests(jsonOf(part)));
    if (inputs.length > requestsPerFrame) return [tooManyRequests];
  }
  return inputs;
}

function parseRequests(frame: string): readonly NativeInput[] {
  const scan = scanJson(frame);
  if (scan.depth > frameDepth) return [invalidFrame('BAD_REQUEST', 'The frame nests too deep.')];
  const parsed = parseJson(frame);
  if (parsed === undefined) return [invalidFrame('BAD_REQUEST', 'The frame is not JSON.')];
  const values: readonly unknown[] = Array.isArray(parsed) ? parsed : [parsed];
  if (values.length > requestsPerFrame) return [tooManyRequests];
  // What a frame holds came as valid UTF-8: only escapes can smuggle in a NUL or half a character.
  const mayHideUnits = frame.includes('\\u');
  let keys = 0;
  const inputs = values.map((value) => {
    keys += isObject(value) ? Object.keys(value).length : 0;
    return readRequest(value, mayHideUnits);
  });
  const repeated = keys === scan.keys ? null : repeatedKey(frame);
  return repeated === null ? inputs : [invalidFrame('BAD_REQUEST', `Repeated key ${shown(repeated)}.`)];
}

function parseJson(frame: string): unknown {
  try {
    return JSON.parse(frame);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function readRequest(value: unknown, mayHideUnits: boolean): NativeInput {
  if (!isObject(value)) return invalidFrame('BAD_REQUEST', 'A request is an object.');
  const fault = findFault(value, mayHideUnits);
  if (fault !== null) return { kind: 'invalid', reply: replyTo(value), ...fault };
  // The table of fields is this type, checked key by key.
  return { kind: 'request', request: value as unknown as NativeRequest };
}

interface Fault {
  readonly code: ErrorCode;
  readonly text: string;
}

function findFault(value: Readonly<Record<string, unknown>>, mayHideUnits: boolean): Fault | null {
  const fields = fieldsOf.get(value.op);
  if (fields === undefined) return fault('Unknown op.');
  for (const key of Object.keys(value)) {
    if (key === 'op') continue;
    const field = fields.get(key);
    if (field === undefined) return fault(`Unknown key ${shown(key)}.`);
    const given = value[key];
    if (!field.test(given)) return fault(`${key} must be ${field.is}.`);
    if (mayHideUnits && typeof given === 'string' && hidesUnits(given)) {
      return { code: 'BAD_ENCODING', text: `${key} holds a NUL or half a character.` };
    }
  }
  for (const [key, field] of fields) {
    if (field.isRequired && value[key] === undefined) return fault(`${key} is missing.`);
  }
  if (typeof value.low === 'number' && Number(value.n) < value.low) return fault('low is above n.');
  return null;
}

function fault(text: string): Fault {
  return { code: 'BAD_REQUEST', text };
}

/** A NUL, or a surrogate without its other half. */
function hidesUnits(text: string): boolean {
  return text.includes('\0') || /\p{Surrogate}/u.test(text);
}

function replyTo(value: Readonly<Record<string, unknown>>): { n: number } | { q: number } | null {
  if (typeof value.n === 'number' && Number.isSafeInteger(value.n)) return { n: value.n };
  return typeof value.q === 'number' && Number.isSafeInteger(value.q) ? { q: value.q } : null;
}

function invalidFrame(code: ErrorCode, text: string): NativeInput {
  return { kind: 'invalid', reply: null, code, text };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

const shownKeyChars = 32;

/** Part of an error text: bounded, since it comes from a stranger. */
function shown(key: string): string {
  return JSON.stringify(key.slice(0, shownKeyChars));
}

/**
 * One object as JSON: one part, or several for a reply whose list fits no frame. An event is encoded once for all its readers;
 * `packNative` makes frames of the parts.
 */
export function encodeNative(frame: NativeFrame): readonly string[] {
  const part = JSON.stringify(frame);
  if (mostBytes(part) <= limits.frameBytes) return [part];
  const bytes = encoder.encode(part).length;
  if (bytes <= limits.frameBytes) return [part];
  if (!('ok' in frame && frame.ok)) throw new CodedError('FRAME_TOO_LARGE');
  return splitReply(frame, Math.ceil(bytes / (shareOfFrame * limits.frameBytes)));
}

/** Parts in their order, as few frames as a safe estimate of their bytes allows. */
export function packNative(parts: readonly string[]): readonly string[] {
  const frames: string[] = [];
  let from = 0;
  let bytes = bracketBytes;
  for (const [at, part] of parts.entries()) {
    const more = mostBytes(part) + 1;
    if (at > from && bytes + more > limits.frameBytes) {
      frames.push(packFrame(parts, from, at));
      from = at;
      bytes = bracketBytes;
    }
    bytes += more;
  }
  if (from < parts.length) frames.push(packFrame(parts, from, parts.length));
  return frames;
}

const bracketBytes = 2;

function packFrame(parts: readonly string[], from: number, to: number): string {
  return to - from === 1 ? (parts[from] ?? '') : `[${parts.slice(from, to).join(',')}]`;
}

/** Counting takes a pass over the text; one UTF-16 unit takes at most three bytes. */
function mostBytes(part: string): number {
  return part.length * 3;
}

const encoder = new TextEncoder();

/** Entries differ in size. With this margin, few parts of a list must be split again. */
const shareOfFrame = 0.9;

/** Divides the list by its number of entries, since measuring each takes three times as long. All parts but the last are marked `more`. */
function splitReply(reply: Extract<NativeReply, { ok: true }>, count: number): readonly string[] {
  const list = listIn(reply.value);
  if (list === null) throw new CodedError('FRAME_TOO_LARGE');
  const { key, entries } = list;
  if (entries.length <= 1) return [JSON.stringify(reply)];
  const size = Math.ceil(entries.length / count);
  const parts: string[] = [];
  for (let from = 0; from < entries.length; from += size) {
    const value = { ...reply.value, [key]: entries.slice(from, from + size) };
    parts.push(...encodeNative({ ...reply, value, ...(from + size < entries.length && { more: true }) }));
  }
  return parts;
}
