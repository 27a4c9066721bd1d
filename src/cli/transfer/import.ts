/** One import, from the files to the report. The files are read to their end before anything is written. */
import { extname, join } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { exportLines } from './export-lines.ts';
import { headOf, type Input, type InputFile } from './input/input.ts';
import { textOf } from './input/text.ts';
import type { TimeReader } from './input/times.ts';
import { LineImport } from './line-import.ts';
import type { Reader } from './model.ts';
import { recognize, type Source } from './recognize.ts';
import { RecordQueue } from './record-queue.ts';
import type { Report } from './report.ts';
import type { Target } from './target.ts';
import type { PlannedAccount } from './writer/account-plan.ts';
import { DiskSorter } from './writer/disk-sorter.ts';
import { History } from './writer/history.ts';
import { type Choices, Directory } from './writer/job.ts';
import { ScratchDatabase } from './writer/scratch-database.ts';
import { Spool } from './writer/spool.ts';
import { Writer } from './writer/writer.ts';

export interface ImportObserver {
  /** `counts`: by kind of record. */
  found(title: string, counts: Readonly<Record<string, number>>): void;
  /** `Report.names` is complete, and writing begins. */
  planned(): void;
  /** `total`: null while the files are read. */
  progress(done: number, total: number | null): void;
}

export interface ImportOptions {
  readonly input: Input;
  /** Absent: whichever recognizes the files. */
  readonly reader?: Reader | undefined;
  readonly times: TimeReader;
  readonly choices: Choices;
  readonly target: Target;
  readonly report: Report;
  readonly observer: ImportObserver;
}

/** Resolves to the accounts that need an invitation. Rejects with `CodedError` before it writes, and with `ImportStopped`. */
export async function runImport(options: ImportOptions): Promise<readonly PlannedAccount[]> {
  const { input, report } = options;
  const { format, files } = await recognize(input, options.reader);
  let unclaimed: readonly PlannedAccount[] = [];
  if ('read' in format) unclaimed = await importForeign(format, files, options);
  else for (const file of files) await importOwn(format.title, file, options);
  await reportUnused({ format, files }, input, report);
  return unclaimed;
}

async function reportUnused({ format, files }: Source, input: Input, report: Report): Promise<void> {
  const likeness = (file: InputFile): string => `${input.depthOf(file)} ${extname(file.path)}`;
  const recognized = new Set(files.map(({ path }) => path));
  const expected = new Set('hasFilePerConversation' in format ? files.map(likeness) : []);
  for (const file of input.unused()) {
    if (recognized.has(file.path)) continue;
    const isMeant = input.depthOf(file) === 0 || expected.has(likeness(file));
    if (isMeant && (await headOf(file)).length > 0)
      report.refuse(file.path, `it does not begin like ${format.title}`);
    else report.note(isMeant ? 'left out: empty files' : 'left out: other files', file.path);
  }
}

async function importForeign(
  reader: Reader,
  files: readonly InputFile[],
  options: ImportOptions,
): Promise<readonly PlannedAccount[]> {
  const { input, times, choices, target, report, observer } = options;
  const database = new ScratchDatabase(join(input.options.scratch, 'spool'));
  try {
    const sorter = new DiskSorter(join(input.options.scratch, 'messages'));
    const spool = new Spool(database, sorter, report, (messages) => observer.progress(messages, null));
    const precision = await reader.read(files, { input, sink: spool, times, report });
    spool.complete();
    observer.found(reader.title, {
      person: spool.people.size,
      conversation: spool.conversationCount,
      message: spool.size,
    });
    const directory = new Directory(await target.directory());
    const job = {
      system: reader.system,
      choices,
      input,
      spool,
      directory,
      target,
      queue: new RecordQueue(target),
      report,
      nowMs: Date.now(),
    };
    const writer = new Writer(job, new History(database, target, precision));
    observer.planned();
    await writer.write((messages) => observer.progress(messages, spool.size));
    return writer.people.unclaimed();
  } finally {
    database.close();
  }
}

async function importOwn(
  title: string,
  file: InputFile,
  { input, choices, target, report, observer }: ImportOptions,
): Promise<void> {
  if (!choices.names.isEmpty || choices.sameNames !== undefined) {
    throw new CodedError('USAGE', `--names and --same-names do not apply to the import of ${title}`);
  }
  const lines = () => exportLines(textOf(input, file), file.path);
  const counts = { account: 0, message: 0 };
  for await (const {
    line: { kind },
  } of lines()) {
    if (kind === 'account' || kind === 'message') counts[kind] += 1;
    observer.progress(counts.message, null);
  }
  observer.found(title, counts);
  const into = new LineImport(target, report);
  let done = 0;
  for await (const { line, where } of lines()) {
    if (input.options.withFiles || (line.kind !== 'file' && line.kind !== 'chunk'))
      await into.add(line, where);
    if (line.kind === 'message') observer.progress(++done, counts.message);
  }
  await into.flush();
}
