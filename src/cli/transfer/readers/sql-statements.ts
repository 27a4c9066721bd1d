/** Parses `CREATE TABLE`, `INSERT` and `REPLACE` as a stream, and skips other statements. */
import { isUtf8 } from 'node:buffer';
import { westernEncoding } from '../../../base/western-text.ts';
import { type SqlToken, SqlTokenizer } from './sql-tokens.ts';

export interface DumpRow {
  /** In lower case. */
  readonly table: string;
  /** Undefined if neither the statement nor a `CREATE TABLE` has named them. */
  readonly columns: readonly string[] | undefined;
  readonly values: readonly (string | null)[];
  readonly line: number;
}

/** Receives one token at each `yield`. */
type Parser<Result> = Generator<undefined, Result, SqlToken>;

export class DumpReader {
  readonly #columns: Map<string, readonly string[]>;
  readonly #take: (row: DumpRow) => void;
  readonly #tokens: SqlTokenizer;
  #isWithinRows = false;
  #faultLine: number | null = null;

  /** Adds the columns of each table to `columns`. */
  constructor(columns: Map<string, readonly string[]>, take: (row: DumpRow) => void) {
    this.#columns = columns;
    this.#take = take;
    const parser = this.#statements();
    parser.next();
    this.#tokens = new SqlTokenizer((token) => parser.next(token));
  }

  push(part: string): void {
    this.#tokens.push(part);
  }

  /** The line of the first fault, else the current one. */
  get line(): number {
    return this.#faultLine ?? this.#tokens.line;
  }

  /** False if the dump is cut or malformed. */
  end(): boolean {
    return this.#tokens.end() && !this.#isWithinRows && this.#faultLine === null;
  }

  /** Skips other tokens one by one: a stray line, such as a warning of mysqldump, must not hide the next statement. */
  *#statements(): Parser<never> {
    for (;;) {
      const first = yield;
      switch (keyword(first)) {
        case 'CREATE':
          yield* this.#create();
          break;
        case 'INSERT':
        case 'REPLACE':
          yield* this.#insert();
          break;
        case 'DELIMITER':
          yield* programs();
          break;
      }
    }
  }

  *#create(): Parser<void> {
    let token = yield;
    while (['OR', 'REPLACE', 'TEMPORARY'].includes(keyword(token))) token = yield;
    if (keyword(token) !== 'TABLE') return yield* restOf(token);
    token = yield;
    while (['IF', 'NOT', 'EXISTS'].includes(keyword(token))) token = yield;
    const [name, next] = yield* tableName(token);
    if (next.text !== '(') return yield* restOf(next);
    const columns: string[] = [];
    let depth = 1;
    for (let isFirst = true; depth > 0;) {
      token = yield;
      if (isFirst && (token.kind === 'name' || (token.kind === 'word' && !noColumn.test(token.text)))) {
        columns.push(token.text);
      }
      depth += depthOf(token);
      isFirst = depth === 1 && isMark(token, ',');
    }
    this.#columns.set(name, columns);
    yield* restOf(yield);
  }

  *#insert(): Parser<void> {
    let token = yield;
    while (modifiers.has(keyword(token))) token = yield;
    const [name, next] = yield* tableName(token);
    token = next;
    let columns = this.#columns.get(name);
    if (isMark(token, '(')) {
      const named: string[] = [];
      for (token = yield; !isMark(token, ')'); token = yield)
        if (token.kind !== 'mark') named.push(token.text);
      columns = named;
      token = yield;
    }
    if (keyword(token) === 'SET') return yield* this.#assignments(name);
    if (!['VALUES', 'VALUE'].includes(keyword(token))) return yield* restOf(token);
    this.#isWithinRows = true;
    for (token = yield; isMark(token, '(') || isMark(token, ','); token = yield) {
      this.#isWithinRows = true;
      if (isMark(token, ',')) continue;
      const { line } = this;
      this.#take({ table: name, columns, values: (yield* items()).map(readValue), line });
      this.#isWithinRows = false;
    }
    if (!isMark(token, ';') && !['ON', 'AS'].includes(keyword(token))) this.#faultLine ??= this.line;
    yield* restOf(token);
  }

  /** `INSERT INTO users SET name = 'ann', …` */
  *#assignments(table: string): Parser<void> {
    const { line } = this;
    this.#isWithinRows = true;
    const pairs = yield* items();
    this.#isWithinRows = false;
    this.#take({
      table,
      columns: pairs.map(([name]) => name?.text ?? ''),
      values: pairs.map((pair) => readValue(pair.slice(2))),
      line,
    });
  }
}

const modifiers = new Set(['LOW_PRIORITY', 'DELAYED', 'HIGH_PRIORITY', 'IGNORE', 'INTO']);
/** Start of a key or constraint in `CREATE TABLE`. */
const noColumn = /^(?:PRIMARY|UNIQUE|FULLTEXT|SPATIAL|FOREIGN|KEY|INDEX|CONSTRAINT|CHECK|PERIOD)$/i;

/** `users`, `chat`.`users`, chat.users; with the next token. */
function* tableName(first: SqlToken): Parser<readonly [name: string, next: SqlToken]> {
  let name = first;
  let next = yield;
  // A dot without quotation marks on both sides is part of a word.
  while (next.text.startsWith('.') || (name.kind === 'word' && name.text.endsWith('.'))) {
    name = isMark(next, '.') ? yield : next;
    next = yield;
  }
  return [(name.kind === 'word' ? name.text.replace(/^.*\./, '') : name.text).toLowerCase(), next];
}

/** The tokens between commas, up to the closing bracket or the end of the statement. */
function* items(): Parser<readonly SqlToken[][]> {
  const values: SqlToken[][] = [];
  let value: SqlToken[] = [];
  for (let depth = 1; depth > 0;) {
    const token = yield;
    depth = isMark(token, ';') ? 0 : depth + depthOf(token);
    if (depth === 0 || (depth === 1 && isMark(token, ','))) {
      values.push(value);
      value = [];
    } else {
      value.push(token);
    }
  }
  return values;
}

/** `'text'`, `_utf8mb4'text'`, `0x74657874`, `x'74'`, `1.5`, `NULL`. */
function readValue(tokens: readonly SqlToken[]): string | null {
  const texts = tokens.filter(({ kind }) => kind === 'text' || kind === 'name').map(({ text }) => text);
  const [first] = tokens;
  if (texts.length > 0)
    return first?.kind === 'word' && /^x$/i.test(first.text) ? fromHex(texts.join('')) : texts.join('');
  const plain = tokens
    .map(({ text }) => text)
    .join(' ')
    .replace(/^_\w+ /, '');
  if (/^null$/i.test(plain)) return null;
  return /^0x(?:[0-9a-f]{2})+$/i.test(plain) ? fromHex(plain.slice(2)) : plain;
}

function fromHex(digits: string): string {
  const bytes = Buffer.from(digits, 'hex');
  return isUtf8(bytes) ? bytes.toString() : new TextDecoder(westernEncoding).decode(bytes);
}

function* restOf(first: SqlToken): Parser<void> {
  for (let token = first; !isMark(token, ';');) token = yield;
}

/** Skips triggers and procedures between two `DELIMITER`. */
function* programs(): Parser<void> {
  while (keyword(yield) !== 'DELIMITER');
  yield* restOf(yield);
}

function keyword({ kind, text }: SqlToken): string {
  return kind === 'word' ? text.toUpperCase() : '';
}

function isMark({ kind, text }: SqlToken, mark: string): boolean {
  return kind === 'mark' && text === mark;
}

function depthOf(token: SqlToken): number {
  if (isMark(token, '(')) return 1;
  return isMark(token, ')') ? -1 : 0;
}
