import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { CodedError } from '../../base/errors.ts';
import { exitCodeFor } from '../../base/exit-codes.ts';
import { packageFile } from '../../base/package-files.ts';
import { isFileError } from '../../base/system-error.ts';

export interface Flag {
  /** Without dashes. Flags with a value can also be set by `CONCLAVE_` and the name in capitals. */
  readonly name: string;
  /** Placeholder in the help, e.g. `FILE`. Absent: a switch. */
  readonly value?: string;
  readonly help: string;
}

export interface Program {
  /** E.g. `npm run client --`. */
  readonly command: string;
  readonly summary: string;
  readonly flags: readonly Flag[];
  /** Placeholder for operands, e.g. `COMMAND`. Absent: none are accepted. */
  readonly operands?: string;
  /** Further paragraphs of the help. */
  readonly notes?: readonly string[];
}

export interface Arguments {
  /** The flag, or its environment variable. Undefined if empty. */
  text(name: string): string | undefined;
  /** Throws CodedError USAGE when it is no number within the bounds. */
  number(name: string, least: number, most: number): number | undefined;
  /** The same for whole numbers. */
  integer(name: string, least: number, most: number): number | undefined;
  has(name: string): boolean;
  readonly operands: readonly string[];
}

const helpFlag: Flag = { name: 'help', help: 'show this and exit' };
const versionFlag: Flag = { name: 'version', help: 'show the version and exit' };
export const configFlag: Flag = {
  name: 'config',
  value: 'FILE',
  help: 'the file that describes the cluster (default cluster.config.json)',
};

/** Returns the text for `--help` and `--version`. Throws CodedError USAGE. */
export function readArguments(
  program: Program,
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Arguments | string {
  const flags = [...program.flags, helpFlag, versionFlag];
  const { values, positionals } = parse(flags, argv);
  if (values.help === true) return helpText(program);
  if (values.version === true) return versionText();
  if (program.operands === undefined && positionals.length > 0) {
    throw usage(`unexpected argument "${positionals[0]}"`);
  }
  const text = (name: string): string | undefined => {
    const given = values[name] ?? environment[environmentName(name)];
    return typeof given === 'string' && given !== '' ? given : undefined;
  };
  const number = (name: string, least: number, most: number, isWhole = false): number | undefined => {
    const given = text(name);
    const value = Number(given);
    const isValid = value >= least && value <= most && (!isWhole || Number.isInteger(value));
    if (given === undefined || isValid) return given === undefined ? undefined : value;
    const kind = isWhole ? 'whole number' : 'number';
    throw usage(`--${name} must be a ${kind} from ${least} to ${most}, not "${given}"`);
  };
  return {
    text,
    number: (name, least, most) => number(name, least, most),
    integer: (name, least, most) => number(name, least, most, true),
    has: (name) => values[name] === true,
    operands: positionals,
  };
}

function parse(
  flags: readonly Flag[],
  argv: readonly string[],
): { values: Record<string, unknown>; positionals: string[] } {
  const options = Object.fromEntries(
    flags.map(({ name, value }) => [name, { type: value === undefined ? 'boolean' : 'string' } as const]),
  );
  try {
    return parseArgs({ args: [...argv], options, strict: true, allowPositionals: true });
  } catch (error) {
    // The remaining sentences explain `--`.
    if (error instanceof Error) throw usage(error.message.split(/\. |\n/)[0] ?? error.message);
    throw error;
  }
}

function environmentName(flag: string): string {
  return `CONCLAVE_${flag.toUpperCase().replaceAll('-', '_')}`;
}

function helpText(program: Program): string {
  const flags = [...program.flags, helpFlag, versionFlag];
  const shown = flags.map(({ name, value }) => `--${name}${value === undefined ? '' : ` ${value}`}`);
  const width = Math.max(...shown.map((text) => text.length)) + 2;
  const lines = flags.map(({ help }, index) => `  ${(shown[index] ?? '').padEnd(width)}${help}`);
  const operands = program.operands === undefined ? '' : ` ${program.operands}`;
  const first = flags.find(({ value }) => value !== undefined);
  const environment =
    first === undefined
      ? []
      : ['', `A flag may also stand in the environment, e.g. ${environmentName(first.name)}; the flag wins.`];
  return [
    `Usage: ${program.command}${operands} [flags]`,
    '',
    program.summary,
    '',
    ...lines,
    ...environment,
    ...(program.notes ?? []).flatMap((note) => ['', note]),
  ].join('\n');
}

export function versionText(): string {
  const manifest: unknown = JSON.parse(readFileSync(packageFile('package.json'), 'utf8'));
  const isManifest = typeof manifest === 'object' && manifest !== null && 'version' in manifest;
  return `conclave ${isManifest ? String(manifest.version) : 'unknown'}`;
}

/**
 * Prints coded errors and those of files as one line, and sets their exit code. Others are bugs and keep their stack. Does not call
 * `process.exit`, so that all output is written.
 */
export async function runProgram(
  program: Program,
  main: (args: Arguments) => Promise<number>,
): Promise<void> {
  try {
    const args = readArguments(program, process.argv.slice(2), process.env);
    if (typeof args === 'string') console.log(args);
    else process.exitCode = await main(args);
  } catch (cause) {
    const error = isFileError(cause) ? new CodedError('DISK_FAILED', cause.message) : cause;
    if (!(error instanceof CodedError)) throw error;
    const hint = error.code === 'USAGE' ? ' (see --help)' : '';
    console.error(`${error.message}${hint}`);
    process.exitCode = exitCodeFor(error.code);
  }
}

/** Throws CodedError USAGE if there are operands left. */
export function refuseOperands([first]: readonly string[]): void {
  if (first !== undefined) throw usage(`unexpected argument "${first}"`);
}

function usage(text: string): CodedError {
  return new CodedError('USAGE', text);
}
