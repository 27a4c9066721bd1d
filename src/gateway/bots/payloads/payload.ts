import { CodedError } from '../../../base/errors.ts';

/** Work that is left, in characters. Shared by all parts of a payload. */
interface Budget {
  left: number;
}

/** Of looking at one field or list item. */
const accessCost = 8;

/** JSON of another service. Services add, drop and retype fields, so a field that is missing or of another type reads as empty. */
export class Payload {
  readonly #value: unknown;
  readonly #budget: Budget;

  /** Reading beyond the budget throws `CodedError` TOO_LONG. What is not read costs nothing. */
  constructor(value: unknown, budget: Budget = { left: Number.POSITIVE_INFINITY }) {
    this.#budget = budget;
    this.#value = value;
  }

  /** `path`: keys with dots between them; empty for the value itself. */
  at(path: string): Payload {
    return new Payload(this.#read(path), this.#budget);
  }

  has(path: string): boolean {
    return (this.#read(path) ?? null) !== null;
  }

  is(path: string, value: boolean | string = true): boolean {
    return this.#read(path) === value;
  }

  /** The first of these fields that holds a text, a number or a boolean. */
  text(...paths: readonly string[]): string {
    return paths.map((path) => textOf(this.#read(path))).find((text) => text !== '') ?? '';
  }

  list(path: string): readonly Payload[] {
    const value = this.#read(path);
    return Array.isArray(value) ? value.map((item) => new Payload(item, this.#budget)) : [];
  }

  /** The keys of an object with their texts. */
  entries(path: string): readonly (readonly [string, string])[] {
    const value = this.#read(path);
    if (!isObject(value)) return [];
    return Object.keys(value).map((key) => {
      this.#charge(key);
      this.#charge(value[key]);
      return [key, textOf(value[key])];
    });
  }

  #read(path: string): unknown {
    let value = this.#value;
    for (const key of path === '' ? [] : path.split('.')) {
      value = isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined;
    }
    this.#charge(value);
    return value;
  }

  #charge(value: unknown): void {
    const size =
      typeof value === 'string' ? value.length : Array.isArray(value) ? value.length * accessCost : 0;
    this.#budget.left -= accessCost + size;
    if (this.#budget.left < 0)
      throw new CodedError('TOO_LONG', 'The message has too much text or too many parts.');
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value.replace(/\r\n?/g, '\n');
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : '';
}
