import { encodeJsonLines } from '../../base/json-lines.ts';
import { decodeStream } from '../../base/text-decoding.ts';
import { operatorClient, printFailure } from '../cluster/operator-command.ts';
import { type Arguments, refuseOperands } from '../program/arguments.ts';
import { refuseProtectedFile } from '../program/protected-files.ts';
import { writeStandardOutput } from '../program/standard-output.ts';
import { measured, workBar } from '../program/work-bar.ts';
import { writeWhole } from '../program/write-whole.ts';
import { exportLines } from './export-lines.ts';
import { DatabaseWriter } from './json-database.ts';
import type { Line } from './line-import.ts';

/** Writes to standard output without a file name, or with `-`. */
export async function exportChat(args: Arguments, operands: readonly string[]): Promise<number> {
  const [named, ...rest] = operands;
  const file = named === '-' ? undefined : named;
  refuseOperands(rest);
  if (file !== undefined) await refuseProtectedFile(args, file);
  const client = await operatorClient(args);
  // A JSON database cannot hold files.
  const withFiles = !args.has('without-files') && !args.has('json-database');
  let unreadable = 0;
  const write = async (pieces: AsyncIterable<Uint8Array>): Promise<void> => {
    unreadable = 0;
    const lines = counted(
      exportLines(decodeStream(measured(pieces, workBar('export'), null), 'utf-8'), 'export'),
      ({ kind }) => {
        if (kind === 'unreadable') unreadable += 1;
      },
    );
    const text = args.has('json-database') ? databaseText(lines, printNote) : encodeJsonLines(lines);
    // The export contains password hashes.
    if (file !== undefined) await writeWhole(file, text);
    else for await (const piece of text) await writeStandardOutput(piece);
  };
  const path = `/admin/export?files=${withFiles ? 'yes' : 'no'}`;
  const failure = await client.read(path, write, { canRestart: file !== undefined });
  if (failure !== null) return printFailure(failure, args);
  if (unreadable > 0) {
    printNote(
      `${unreadable} parts of files are on no node that can be reached: their messages will say only what was sent.`,
    );
  }
  if (file !== undefined) printNote(`Written to ${file}.`);
  return 0;
}

async function* counted(
  lines: AsyncIterable<{ readonly line: Line }>,
  see: (line: Line) => void,
): AsyncGenerator<Line, void, void> {
  for await (const { line } of lines) {
    see(line);
    yield line;
  }
}

async function* databaseText(
  lines: AsyncIterable<Line>,
  warn: (text: string) => void,
): AsyncGenerator<string, void, void> {
  const writer = new DatabaseWriter();
  for await (const line of lines) writer.add(line);
  for (const [what, number] of writer.left)
    warn(`left out, since such a file has no place for it: ${number} × ${what}`);
  yield `${JSON.stringify(writer.database, null, 2)}\n`;
}

function printNote(text: string): void {
  process.stderr.write(`${text}\n`);
}
