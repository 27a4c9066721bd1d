/** The command `import`. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { keepAtExit, removeAtExit } from '../../base/temporary-paths.ts';
import { decodeText } from '../../base/text-decoding.ts';
import { membersOf, operatorClient, printFailure } from '../cluster/operator-command.ts';
import type { Arguments } from '../program/arguments.ts';
import { exitRejected } from '../program/outcome-codes.ts';
import { runImport } from './import.ts';
import { ImportOutput, oneLine } from './import-output.ts';
import { Input } from './input/input.ts';
import { TimeReader } from './input/times.ts';
import { Invitations } from './invitations.ts';
import { messenger } from './readers/messenger.ts';
import { sql } from './readers/sql.ts';
import { quote, Report } from './report.ts';
import { ClusterTarget, DryTarget, ImportStopped, type Target } from './target.ts';
import type { Choices } from './writer/job.ts';
import { NameOverrides } from './writer/names.ts';

const advice = 'the same command continues the import';

export async function importChat(args: Arguments, operands: readonly string[]): Promise<number> {
  if (operands.length === 0) throw new CodedError('USAGE', 'import needs a file name');
  const isDry = args.has('dry-run');
  const report = new Report();
  const times = new TimeReader(args.text('time-zone'), args.text('date-order'));
  const observer = new ImportOutput(report, times, args.has('json'));
  const [choices, invitations] = [await choicesOf(args), new Invitations(args)];
  const reader = args.has('json-database') ? messenger : args.has('mysql-dump') ? sql : undefined;
  try {
    const target = isDry
      ? await dryTarget(args, observer)
      : new ClusterTarget(await operatorClient(args), (cause) => observer.slowedDown(cause));
    const unclaimed = await withInput(args, operands, (input) =>
      runImport({ input, reader, times, choices, target, report, observer }),
    );
    if (isDry && unclaimed.length > 0) report.accept('invitation', unclaimed.length);
    observer.summarize(
      isDry,
      isDry || unclaimed.length === 0 ? null : await invitations.create(unclaimed, target, report),
    );
    return report.refused === 0 && !report.isEmpty ? 0 : exitRejected;
  } catch (error) {
    observer.clear();
    if (error instanceof CodedError)
      throw new CodedError(error.code, error.message.replace(/.+/g, oneLine), { cause: error });
    if (!(error instanceof ImportStopped)) throw error;
    if (!isDry && !report.isEmpty) observer.say(`Stopped before the end: ${advice}.`);
    return printFailure(error.answer, args, advice);
  }
}

async function choicesOf(args: Arguments): Promise<Choices> {
  const [file, sameNames] = [args.text('names'), args.text('same-names')];
  if (sameNames !== undefined && sameNames !== 'merge' && sameNames !== 'separate') {
    throw new CodedError('USAGE', `--same-names must be merge or separate, not ${quote(sameNames)}`);
  }
  const text =
    file === undefined
      ? ''
      : await readFile(file)
          .then(decodeText)
          .catch((error: Error) => {
            throw new CodedError('USAGE', `${file} cannot be read: ${error.message}`, { cause: error });
          });
  return { names: new NameOverrides(text, file), sameNames, isPublic: args.has('public') };
}

/** A dry run also works before there is a cluster. */
async function dryTarget(args: Arguments, output: ImportOutput): Promise<Target> {
  try {
    const client = await operatorClient(args);
    if ((await membersOf(client)).answer.kind !== 'unreachable')
      return new DryTarget(new ClusterTarget(client));
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    output.say(error.message);
  }
  output.say('No cluster can be reached: this dry run assumes an empty one.');
  return new DryTarget(null);
}

async function withInput<Result>(
  args: Arguments,
  paths: readonly string[],
  use: (input: Input) => Promise<Result>,
): Promise<Result> {
  const scratch = mkdtempSync(join(tmpdir(), 'conclave-import-'));
  const input = new Input({
    scratch,
    encoding: args.text('encoding'),
    withFiles: !args.has('without-files'),
  });
  removeAtExit(scratch, `Interrupted: ${advice}.`);
  try {
    for (const path of paths) {
      // The messenger's menu expected the name without `.json`.
      const lacksExtension = args.has('json-database') && !existsSync(path) && existsSync(`${path}.json`);
      await input.open(lacksExtension ? `${path}.json` : path);
    }
    return await use(input);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
    keepAtExit(scratch);
  }
}
