import { CodedError } from '../../base/errors.ts';
import { halfCharacterIn } from '../../protocol/json-scan.ts';
import { textLines } from './input/text.ts';
import type { Line } from './line-import.ts';

const exportVersion = 1;

/** Rejects with CodedError USAGE, also for an incomplete export. */
export async function* exportLines(
  parts: AsyncIterable<string>,
  name: string,
): AsyncGenerator<{ readonly line: Line; readonly where: string }, void, void> {
  let last: Line | null = null;
  for await (const { text, where } of textLines(parts, name)) {
    if (text.trim() === '') continue;
    const line = parseLine(text);
    if (last === null && (line?.kind !== 'conclave-export' || line.version !== exportVersion)) {
      throw new CodedError('USAGE', `this is no export of version ${exportVersion}`);
    }
    if (line === null) throw new CodedError('USAGE', `${where}: the line is cut, or no record`);
    if (text.includes('\\u') && halfCharacterIn(line) !== null) {
      throw new CodedError('USAGE', `${where} holds half a character, such as "\\ud83d"`);
    }
    last = line;
    yield { line, where };
  }
  if (last?.kind !== 'end')
    throw new CodedError('USAGE', 'the export is cut: its last line is not {"kind":"end"}');
}

function parseLine(text: string): Line | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null && 'kind' in value ? { ...value } : null;
  } catch {
    return null;
  }
}
