/** The rule for names that do not fit, and the file that overrides it. */
import anyAscii from 'any-ascii';
import { groupMark } from '../../../base/addresses.ts';
import { CodedError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { foldName, isGroupName, isName } from '../../../chat/names/names.ts';
import { isDisplayName } from '../../../chat/names/profile-fields.ts';
import { isAllowedName, type NameRule, preparedName } from '../../../gateway/requests/name-preparation.ts';
import { quote } from '../report.ts';

export function fitUserName(given: string, rule: NameRule): string {
  const own = preparedName(given.trim());
  const kept = [own, own.toLowerCase().replace(/\s+/g, '.')].find((name) => isAllowedName(name, rule));
  if (kept !== undefined) return kept;
  const name = inAscii(given, /[^\w-]+/g, '.');
  return isName(name) ? name : `${name}.user`.replace(/^\./, '');
}

export function fitGroupName(given: string): string {
  return isGroupName(given) ? given : inAscii(given, /\W+/g, '-') || 'group';
}

export function fitDisplayName(given: string): string | null {
  const line = given
    .replace(/\p{Cf}/gu, '')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  const shown = shorten(line, limits.displayNameChars);
  return isDisplayName(shown) ? shown : null;
}

/** Cuts between characters. */
export function shorten(text: string, chars: number): string {
  return (text.length <= chars ? text : `${text.slice(0, chars - 1)}…`).replace(/[\0\p{Cs}]/gu, '');
}

/** Emoji are spelt out only in a name that has nothing else. */
function inAscii(given: string, invalid: RegExp, separator: string): string {
  const short = given.slice(0, 256);
  const letters = /[\p{L}\p{N}]/u.test(short) ? short.replace(/\p{So}/gu, ' ') : short;
  const name = anyAscii(letters).toLowerCase().replace(/['`]/g, '').replace(invalid, separator);
  return name
    .replace(/^[._-]+/, '')
    .slice(0, limits.nameMaxChars)
    .replace(/[._-]+$/, '');
}

/** Hands out each name once, whatever its letter case. */
export class NamePool {
  /** For each name that is taken, the next number to try behind it. */
  readonly #taken = new Map<string, number>();

  constructor(taken: Iterable<string>) {
    for (const name of taken) this.reserve(name);
  }

  /** False if it was taken. */
  reserve(name: string): boolean {
    if (this.#taken.has(foldName(name))) return false;
    this.#taken.set(foldName(name), 2);
    return true;
  }

  /** `name`, `name-2`, `name-3` … */
  take(wanted: string): string {
    let name = wanted;
    for (let number = this.#taken.get(foldName(wanted)) ?? 2; !this.reserve(name); number++) {
      name = `${wanted.slice(0, limits.nameMaxChars - `-${number}`.length)}-${number}`;
      this.#taken.set(foldName(wanted), number + 1);
    }
    return name;
  }
}

/** In place of a group's new name: leaves it out. */
export const leaveOut = '-';

/** `--names`: lines of `old = new` and `#old = #new`, or two columns of a spreadsheet. */
export class NameOverrides {
  readonly #lines = new Map<string, { readonly name: string; readonly where: string; isUsed: boolean }>();

  /** Throws CodedError USAGE. */
  constructor(text = '', file = '') {
    let columns = [0, 1];
    for (const [at, line] of text.split(/\r\n?|\n/).entries()) {
      const where = `${file}:${at + 1}`;
      if (/^[\s,;"]*$|^\s*(?:#\s|\/\/|sep=.$)/.test(line)) continue;
      const cells = cellsOf(line.slice(0, 1_024));
      const headed = headings.map((heading) => cells.findIndex((cell) => heading.test(cell)));
      if (this.isEmpty && !headed.includes(-1)) {
        columns = headed;
        continue;
      }
      const [old, name] = columns.map((column) => cells[column]);
      if (!old || !name)
        throw new CodedError('USAGE', `${where}: ${quote(line)} is not of the form "old name = new name"`);
      if (this.#lines.has(keyOf(old)))
        throw new CodedError('USAGE', `${where}: ${quote(old)} has a line already`);
      this.#lines.set(keyOf(old), { name, where, isUsed: false });
    }
  }

  get isEmpty(): boolean {
    return this.#lines.size === 0;
  }

  /** `keys`: what the file may call the person. */
  forPerson(keys: readonly string[], rule: NameRule): string | undefined {
    return this.#find(keys, preparedName, (name) => isAllowedName(name, rule));
  }

  forGroup(keys: readonly string[]): string | undefined {
    return this.#find(
      keys.map((key) => groupMark + key),
      (name) => name.replace(/^#/, ''),
      isGroupName,
    );
  }

  /** A mistyped line must not pass: accounts cannot be renamed afterwards. */
  requireAllUsed(): void {
    for (const [old, { where, isUsed }] of this.#lines) {
      if (!isUsed)
        throw new CodedError(
          'USAGE',
          `${where}: the export has no ${old.startsWith(groupMark) ? 'group' : 'person'} ${quote(old)}`,
        );
    }
  }

  #find(
    keys: readonly string[],
    prepare: (name: string) => string,
    isValid: (name: string) => boolean,
  ): string | undefined {
    const [line] = keys.flatMap((key) => this.#lines.get(keyOf(key)) ?? []);
    if (line === undefined) return undefined;
    line.isUsed = true;
    if (isValid(prepare(line.name))) return prepare(line.name);
    throw new CodedError('USAGE', `${line.where}: ${quote(line.name)} is not a valid name`);
  }
}

const headings = [/^(?:old|from)(?:[ _]name)?$/i, /^(?:new|to)(?:[ _]name)?$/i];

function cellsOf(line: string): readonly string[] {
  const unquoted = line.replace(/"[^"]*"/g, '');
  const separator = ['=', '->', '\t', ';'].find((each) => unquoted.includes(each)) ?? ',';
  // A separator within quotation marks has an odd number of them behind it.
  const cells = line.split(new RegExp(`${separator}(?=(?:[^"]*"[^"]*")*[^"]*$)`));
  return cells.map((cell) =>
    cell
      .trim()
      .replace(/^"(.*)"$/, '$1')
      .replaceAll('""', '"')
      .trim()
      .replace(/^@/, ''),
  );
}

function keyOf(name: string): string {
  return name.trim().normalize('NFKC').toLowerCase();
}
