import { assert, unreachable } from '../../base/assert.ts';
import { type ErrorCode, errorTable } from '../../base/errors.ts';
import type { LineDialect } from '../../protocol/detect.ts';
import { formatPipeError } from '../../protocol/pipe-errors.ts';

const dialects: readonly LineDialect[] = ['pipe', 'messenger', 'slash', 'words', 'registry', 'irc'];

/** The configuration has checked the name. */
export function asDialect(name: string): LineDialect {
  const dialect = dialects.find((known) => known === name);
  assert(dialect !== undefined, 'a configured dialect is a known one');
  return dialect;
}

export function lineEndOf(dialect: LineDialect): string {
  return dialect === 'irc' ? '\r\n' : '\n';
}

/** An error that any command can meet, in the form of the dialect. */
export function errorText(dialect: LineDialect, code: ErrorCode): string {
  const { text } = errorTable[code];
  switch (dialect) {
    case 'pipe':
      return formatPipeError(code);
    case 'messenger':
      return `9|${text}`;
    case 'slash':
      return `ERROR: ${text}`;
    case 'words':
      return text;
    case 'registry':
      return 'FAILED';
    case 'irc':
      return `ERROR :Closing Link: ${text}`;
    default:
      unreachable(dialect);
  }
}
