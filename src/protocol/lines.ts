/** Splits bytes into lines, which end with `\n` or `\r\n`. A chunk may hold part of a line or many. */
import { limits } from '../base/limits.ts';

/** `start`: first bytes, one character each, from which the dialect is detected. */
export type Line =
  | { readonly kind: 'line'; readonly text: string }
  /** Not UTF-8, or contains NUL. Later lines may be valid. */
  | { readonly kind: 'bad-encoding'; readonly start: string }
  /** Longer than the limit. The connection must be closed. */
  | { readonly kind: 'too-long'; readonly start: string };

const lineFeed = 10;
const carriageReturn = 13;
const nul = 0;
/** More than the first word of any dialect. */
const startBytes = 32;
const noBytes = new Uint8Array(0);

// Without `ignoreBOM`, the decoder would remove a byte-order mark.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export class LineSplitter {
  /** Bytes of the incomplete line, at most one line and its carriage return. Allocated for the first such line. */
  #started = noBytes;
  #startedBytes = 0;
  readonly #maxBytes: number;
  #closed = false;

  /** `maxBytes`: without the line end. */
  constructor(maxBytes: number = limits.lineBytes) {
    this.#maxBytes = maxBytes;
  }

  /** Length of the incomplete line. It is never executed: it may have been cut. */
  get startedBytes(): number {
    return this.#startedBytes;
  }

  /** First bytes of the incomplete line. */
  get started(): string {
    return startOf(this.#started.subarray(0, this.#startedBytes));
  }

  /** The lines that `chunk` completes. None follow one that is too long. */
  push(chunk: Uint8Array): readonly Line[] {
    const lines: Line[] = [];
    let from = 0;
    while (!this.#closed) {
      const end = chunk.indexOf(lineFeed, from);
      if (end < 0) break;
      lines.push(this.#complete(chunk.subarray(from, end)));
      from = end + 1;
    }
    if (this.#closed) return lines;
    const rest = chunk.subarray(from);
    if (!this.#keep(rest)) lines.push(this.#refuse(rest));
    return lines;
  }

  #complete(last: Uint8Array): Line {
    if (this.#startedBytes === 0) return this.#decode(last);
    if (!this.#keep(last)) return this.#refuse(last);
    const whole = this.#started.subarray(0, this.#startedBytes);
    this.#startedBytes = 0;
    return this.#decode(whole);
  }

  /** False: the line is too long. */
  #keep(part: Uint8Array): boolean {
    const length = this.#startedBytes + part.length;
    if (length > this.#maxBytes + 1) return false;
    if (length > this.#started.length) this.#started = new Uint8Array(this.#maxBytes + 1);
    this.#started.set(part, this.#startedBytes);
    this.#startedBytes = length;
    // One more byte than the limit is allowed for a carriage return.
    return length <= this.#maxBytes || this.#started[length - 1] === carriageReturn;
  }

  #decode(bytes: Uint8Array): Line {
    const line = bytes.at(-1) === carriageReturn ? bytes.subarray(0, -1) : bytes;
    if (line.length > this.#maxBytes) return this.#refuse(line);
    if (line.includes(nul)) return { kind: 'bad-encoding', start: startOf(line) };
    try {
      return { kind: 'line', text: decoder.decode(line) };
    } catch {
      return { kind: 'bad-encoding', start: startOf(line) };
    }
  }

  /** `rest`: bytes after those that were kept. */
  #refuse(rest: Uint8Array): Line {
    const start = this.started + startOf(rest);
    this.#closed = true;
    this.#startedBytes = 0;
    return { kind: 'too-long', start };
  }
}

function startOf(line: Uint8Array): string {
  return String.fromCharCode(...line.subarray(0, startBytes));
}
