/** Reads the records of JSON and JSON Lines as a stream, each with its line. */
import { JSONParser, TokenType } from '@streamparser/json';
import { CodedError } from '../../../base/errors.ts';
import type { Report } from '../report.ts';
import type { Input, InputFile } from './input.ts';
import { maxLineChars, textLines, textOf } from './text.ts';

const maxDepth = 200;

/** A value of another program, whose versions omit fields and write numbers as texts. A missing field reads as empty. */
export class Entry {
  readonly value: unknown;
  readonly where: string;

  constructor(value: unknown, where: string) {
    this.value = value;
    this.where = where;
  }

  at(key: string): Entry {
    return new Entry(this.#field(key), this.where);
  }

  has(key: string): boolean {
    return this.#field(key) != null;
  }

  keys(): readonly string[] {
    return typeof this.value === 'object' && this.value !== null ? Object.keys(this.value) : [];
  }

  /** The first of the fields that is not empty. */
  text(...keys: readonly string[]): string {
    for (const key of keys) {
      const text = scalarText(this.#field(key));
      if (text !== '') return text;
    }
    return '';
  }

  /** `absent`: the value of a missing field. */
  flag(key: string, absent = false): boolean {
    return this.has(key) ? /^(?:true|1)$/i.test(this.text(key)) : absent;
  }

  list(key: string): readonly Entry[] {
    const found = this.#field(key);
    return Array.isArray(found) ? found.map((each) => new Entry(each, this.where)) : [];
  }

  texts(key: string): readonly string[] {
    return this.list(key).flatMap(({ value }) => scalarText(value) || []);
  }

  #field(key: string): unknown {
    const { value } = this;
    return typeof value === 'object' && value !== null && Object.hasOwn(value, key)
      ? Reflect.get(value, key)
      : undefined;
  }
}

function scalarText(value: unknown): string {
  if (value instanceof Date) return String(value.getTime());
  return value === undefined || typeof value === 'object' ? '' : String(value);
}

/** Keys and positions from the root to the value. */
export type JsonPath = readonly (string | number)[];

/** The values at `paths`, such as `$.messages.*`, in the order of the file. Rejects with CodedError USAGE. */
export async function* jsonEntries(
  input: Input,
  file: InputFile,
  paths: readonly string[],
): AsyncGenerator<readonly [Entry, JsonPath]> {
  const parser = new JSONParser({ paths: [...paths], keepStack: false });
  const found: (readonly [Entry, JsonPath])[] = [];
  /** The lines in which the open objects and lists begin. */
  const open: number[] = [];
  let [line, valueLine, tokenChars] = [1, 1, 0];
  parser.onToken = ({ token }) => {
    if (token === TokenType.LEFT_BRACE || token === TokenType.LEFT_BRACKET) open.push(line);
    if (open.length > maxDepth) throw new Error(`more than ${maxDepth} levels`);
    const isEnd = token === TokenType.RIGHT_BRACE || token === TokenType.RIGHT_BRACKET;
    valueLine = isEnd ? (open.pop() ?? line) : line;
    tokenChars = 0;
  };
  parser.onValue = ({ value, key, stack }) => {
    const path = [...stack.slice(1).map((level) => level.key ?? ''), key ?? ''];
    found.push([new Entry(value, `${file.path}:${valueLine}`), path]);
  };
  const invalid = (cause: string) => new CodedError('USAGE', `${file.path}:${line}: invalid JSON: ${cause}`);
  for await (const part of textOf(input, file)) {
    const bytes = Buffer.from(part);
    try {
      let from = 0;
      for (let end = bytes.indexOf(0x0a); end >= 0; end = bytes.indexOf(0x0a, from)) {
        parser.write(bytes.subarray(from, end + 1));
        from = end + 1;
        line += 1;
      }
      parser.write(bytes.subarray(from));
    } catch (error) {
      // The parser's position counts from the last write.
      throw error instanceof Error
        ? invalid(error.message.replace(/ (?:at (?:chunk )?position|in state) .*/s, ''))
        : error;
    }
    tokenChars += part.length;
    if (tokenChars > maxLineChars) throw invalid('a text does not end');
    yield* found.splice(0);
  }
  if (!parser.isEnded) throw invalid('the file is cut');
}

/** Refuses the lines that are not JSON, without showing them: they may hold passwords. */
export async function* jsonLines(input: Input, file: InputFile, report: Report): AsyncGenerator<Entry> {
  for await (const { text, where } of textLines(textOf(input, file), file.path)) {
    if (text.trim() === '') continue;
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch {
      report.refuse(where, 'the line is cut, or not JSON');
      continue;
    }
    yield new Entry(value, where);
  }
}
