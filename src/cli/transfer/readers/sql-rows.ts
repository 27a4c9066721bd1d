/** Streams the rows of SQL dumps, with the meaning of their columns. */
import { CodedError } from '../../../base/errors.ts';
import { headOf, type Input, type InputFile } from '../input/input.ts';
import { textOf } from '../input/text.ts';
import { type Layout, layoutOf, type Role, usualColumns } from './sql-columns.ts';
import { DumpReader } from './sql-statements.ts';

export interface Row {
  readonly where: string;
  readonly table: string;
  readonly columns: readonly string[];
  readonly layout: Layout;
  readonly values: readonly (string | null)[];
}

/** Empty for NULL, and for a role without a column. */
export function cell({ layout, values }: Row, role: Role): string {
  const position = layout.positions[role];
  return position === undefined ? '' : (values[position] ?? '');
}

export class DumpRows {
  /** Columns by table, from every `CREATE TABLE` so far. */
  readonly tables = new Map<string, readonly string[]>();
  readonly #input: Input;
  readonly #files: readonly InputFile[];
  readonly #layouts = new Map<string, Layout>();
  readonly #undeclared = new Set<string>();

  constructor(input: Input, files: readonly InputFile[]) {
    this.#input = input;
    this.#files = files;
  }

  /** Whether rows came before their `CREATE TABLE`: the next pass knows their columns. */
  get hasLateTables(): boolean {
    return [...this.#undeclared].some((table) => this.tables.has(table));
  }

  /** One pass over all files. Rejects with CodedError USAGE or BAD_ENCODING. */
  async each(take: (row: Row) => void): Promise<void> {
    for (const file of this.#files) {
      const reader = new DumpReader(this.tables, ({ table, columns: declared, values, line }) => {
        if (declared === undefined) this.#undeclared.add(table);
        const columns = declared ?? usualColumns.get(table) ?? [];
        const key = `${table} ${columns}`;
        const layout = this.#layouts.get(key) ?? layoutOf(table, columns);
        this.#layouts.set(key, layout);
        take({ where: `${file.path}:${line}`, table, columns, layout, values });
      });
      for await (const part of textOf(this.#input, file, encodingOfDump(await headOf(file)))) {
        if (this.#input.options.encoding === undefined && garbled.test(part))
          throw new CodedError('USAGE', `${file.path}: ${garbledCause}`);
        reader.push(part);
      }
      if (!reader.end())
        throw new CodedError(
          'USAGE',
          `${file.path}:${reader.line}: the dump is cut, or a quotation mark or semicolon is missing`,
        );
    }
  }
}

/** `├╝`, `ÔÇÖ`, `ΓÇÖ`: UTF-8 that PowerShell's `>` has read in the console's code page. In a drawn tree, lines follow `├`. */
const garbled = /[├┬][^\s\p{ASCII}─│┌┐└┘├┤┬┴┼]|[ÔΓ]Ç/u;
const garbledCause =
  'letters of this dump were garbled when it was written (ü became ├╝), as by ">" of PowerShell: write it with mysqldump --result-file=FILE; or, if they are meant, name its --encoding';

/** MySQL character sets with another name elsewhere. */
const characterSets: Readonly<Record<string, string>> = {
  latin2: 'iso-8859-2',
  latin5: 'iso-8859-9',
  latin7: 'iso-8859-13',
  greek: 'iso-8859-7',
  hebrew: 'iso-8859-8',
  koi8r: 'koi8-r',
  koi8u: 'koi8-u',
  cp932: 'shift_jis',
  ujis: 'euc-jp',
  eucjpms: 'euc-jp',
  euckr: 'euc-kr',
  tis620: 'windows-874',
};

/** From `SET NAMES`, or the character set of the first table. */
function encodingOfDump(head: Buffer): string | undefined {
  const text = head.toString('latin1');
  const names = /\bSET NAMES\s+'?(\w+)/i.exec(text) ?? /\bCHARSET\s*=\s*'?(\w+)/i.exec(text);
  const name = names?.[1]?.toLowerCase();
  // UTF-8 was tried already.
  if (name === undefined || /^(?:utf8|binary|ascii)/.test(name)) return undefined;
  return characterSets[name] ?? name;
}
