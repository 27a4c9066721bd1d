/**
 * Compact frames of the native protocol (docs/protocol.md), for clients that send many messages. They hold the same objects as JSON frames:
 * `*`, one JSON array with the numbers of all records, then their texts, each after a NUL. Texts need no escapes, and keys are implied.
 */
import { limits } from '../base/limits.ts';
import type { NativeEvent, NumberedRequest } from './native.ts';
import type { Success } from './requests.ts';

export type PlainSend = Pick<Extract<NumberedRequest, { op: 'send' }>, 'op' | 'n' | 'low' | 'to' | 'text'>;
export interface SendReceipt {
  readonly n: number;
  readonly ok: true;
  readonly value: Extract<Success, { op: 'send' }>;
}
export type PlainMessage = Pick<
  Extract<NativeEvent, { ev: 'message' }>,
  'ev' | 'conversation' | 'sequence' | 'index' | 'from' | 'to' | 'number' | 'text' | 'sentMs'
>;

/** One object of a frame: its JSON, or one of the three that have a compact record. */
export type Part = string | PlainSend | SendReceipt | PlainMessage;

const mark = '*';
const separator = '\0';
const recordKind = { json: 0, send: 1, receipt: 2, message: 3 } as const;
/** Upper bound for the numbers and separators of a record, with the frame's mark and brackets. */
const recordBytes = 112;

export function isCompactFrame(frame: string): boolean {
  return frame.startsWith(mark);
}

export function jsonOf(part: Part): string {
  return typeof part === 'string' ? part : JSON.stringify(part);
}

/** Parts in their order, in frames of at most `limits.frameBytes`. The JSON of each part must fit a frame. */
export function packCompact(parts: readonly Part[]): readonly string[] {
  const frames: string[] = [];
  let records = new RecordWriter();
  let bytes = 0;
  for (const given of parts) {
    const part = typeof given === 'string' || hasRecord(given) ? given : JSON.stringify(given);
    // One UTF-16 unit takes at most three bytes.
    const more = recordBytes + 3 * textUnitsOf(part);
    if (bytes > 0 && bytes + more > limits.frameBytes) {
      frames.push(records.finish());
      records = new RecordWriter();
      bytes = 0;
    }
    if (more > limits.frameBytes) frames.push(jsonOf(part));
    else {
      records.add(part);
      bytes += more;
    }
  }
  if (bytes > 0) frames.push(records.finish());
  return frames;
}

/** An empty name means "as before". Nodes refuse a NUL and half a character, which only JSON can carry to them. */
function hasRecord(part: Exclude<Part, string>): boolean {
  if ('value' in part) return part.value.to !== '';
  if ('ev' in part) return !part.text.includes(separator);
  return part.to !== '' && isCarried(part.to) && isCarried(part.text);
}

function isCarried(text: string): boolean {
  return !text.includes(separator) && !/\p{Surrogate}/u.test(text);
}

function textUnitsOf(part: Part): number {
  if (typeof part === 'string') return part.length;
  if ('value' in part) return part.value.conversation.length + part.value.to.length;
  return part.to.length + part.text.length + ('ev' in part ? part.conversation.length + part.from.length : 0);
}

class RecordWriter {
  readonly #numbers: number[] = [];
  readonly #texts: string[] = [''];
  #conversation = '';
  #from = '';
  #to = '';
  #sentMs = 0;

  add(part: Part): void {
    if (typeof part === 'string') {
      this.#numbers.push(recordKind.json);
      this.#texts.push(part);
    } else if ('value' in part) {
      this.#numbers.push(recordKind.receipt, part.n);
      this.#addPosition(part.value);
      this.#numbers.push(part.value.online ? 1 : 0);
    } else if ('ev' in part) {
      this.#numbers.push(recordKind.message);
      this.#addPosition(part);
      this.#texts.push(part.from === this.#from ? '' : part.from, part.text);
      this.#from = part.from;
    } else {
      this.#numbers.push(recordKind.send, part.n, part.low);
      this.#texts.push(part.to === this.#to ? '' : part.to, part.text);
      this.#to = part.to;
    }
  }

  finish(): string {
    this.#texts[0] = mark + JSON.stringify(this.#numbers);
    return this.#texts.join(separator);
  }

  #addPosition({
    conversation,
    sequence,
    index,
    number,
    sentMs,
    to,
  }: PlainMessage | SendReceipt['value']): void {
    this.#numbers.push(sequence, index, number, sentMs - this.#sentMs);
    this.#texts.push(conversation === this.#conversation ? '' : conversation, to === this.#to ? '' : to);
    this.#conversation = conversation;
    this.#to = to;
    this.#sentMs = sentMs;
  }
}

/** The parts of a compact frame; null if it is malformed. All numbers are safe integers. */
export function unpackCompact(frame: string): readonly Part[] | null {
  try {
    return new RecordReader(frame).readAll();
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** Throws `SyntaxError`. */
class RecordReader {
  readonly #numbers: readonly unknown[];
  readonly #texts: readonly string[];
  #numberAt = 0;
  #textAt = 0;
  #conversation = '';
  #from = '';
  #to = '';
  #sentMs = 0;

  constructor(frame: string) {
    this.#texts = frame.split(separator);
    const numbers: unknown = JSON.parse(this.#text().slice(mark.length));
    if (!Array.isArray(numbers)) throw new SyntaxError('no array of numbers');
    this.#numbers = numbers;
  }

  readAll(): readonly Part[] {
    const parts: Part[] = [];
    while (this.#numberAt < this.#numbers.length) parts.push(this.#read());
    if (this.#textAt < this.#texts.length) throw new SyntaxError('texts are left over');
    return parts;
  }

  #read(): Part {
    const kind = this.#number();
    if (kind === recordKind.json) return this.#text();
    if (kind === recordKind.send) {
      this.#to = this.#text() || this.#to;
      return { op: 'send', to: this.#to, text: this.#text(), n: this.#number(), low: this.#number() };
    }
    if (kind === recordKind.receipt) return this.#readSent(this.#number());
    if (kind === recordKind.message) return this.#readSent(null);
    throw new SyntaxError('unknown kind of record');
  }

  /** The receipt of request `n`, or (null) a message. */
  #readSent(n: number | null): SendReceipt | PlainMessage {
    const sequence = this.#number();
    const index = this.#number();
    const number = this.#number();
    const sentMs = this.#sentMs + this.#number();
    const conversation = this.#text() || this.#conversation;
    const to = this.#text() || this.#to;
    this.#sentMs = sentMs;
    this.#conversation = conversation;
    this.#to = to;
    if (n !== null) {
      const online = this.#number() === 1;
      return {
        n,
        ok: true,
        value: { op: 'send', conversation, sequence, index, number, sentMs, to, online },
      };
    }
    this.#from = this.#text() || this.#from;
    return {
      ev: 'message',
      conversation,
      sequence,
      index,
      from: this.#from,
      to,
      number,
      text: this.#text(),
      sentMs,
    };
  }

  #number(): number {
    const value = this.#numbers[this.#numberAt++];
    if (typeof value !== 'number' || !Number.isSafeInteger(value))
      throw new SyntaxError('an integer is missing');
    return value;
  }

  #text(): string {
    const value = this.#texts[this.#textAt++];
    if (value === undefined) throw new SyntaxError('a text is missing');
    return value;
  }
}
