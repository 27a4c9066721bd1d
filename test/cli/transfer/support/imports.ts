/** Imports files into a chat state in memory, and writes that state down as text. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { runImport } from '../../../../src/cli/transfer/import.ts';
import { Input } from '../../../../src/cli/transfer/input/input.ts';
import { Entry } from '../../../../src/cli/transfer/input/json.ts';
import { TimeReader } from '../../../../src/cli/transfer/input/times.ts';
import type { Reader } from '../../../../src/cli/transfer/model.ts';
import { Report } from '../../../../src/cli/transfer/report.ts';
import type { Target } from '../../../../src/cli/transfer/target.ts';
import { NameOverrides } from '../../../../src/cli/transfer/writer/names.ts';
import { World } from '../../../chat/support/world.ts';
import { exported, targetOf } from '../../../harness/transfer.ts';

export type Files = Readonly<Record<string, string | Buffer>>;

export interface Settings {
  readonly reader?: Reader;
  readonly target?: Target;
  readonly encoding?: string;
  readonly timeZone?: string;
  readonly dateOrder?: string;
  readonly names?: string;
  readonly sameNames?: 'merge' | 'separate';
  /** Needs another target than the state in memory, which stores no files. */
  readonly withFiles?: boolean;
  readonly isPublic?: boolean;
}

/** Returns the path to import: the only file, or the folder. */
export function writeFiles(folder: string, files: Files): string {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  const paths = Object.keys(files);
  return paths.length === 1 ? join(folder, ...paths) : folder;
}

export async function importFiles(world: World, files: Files, settings: Settings = {}): Promise<Report> {
  const { reader, target = targetOf(world), encoding, names, sameNames, isPublic = false } = settings;
  const scratch = mkdtempSync(join(tmpdir(), 'conclave-test-'));
  const input = new Input({ scratch, encoding, withFiles: settings.withFiles ?? false });
  const report = new Report();
  const ignore = (): undefined => undefined;
  try {
    await input.open(writeFiles(join(scratch, 'export'), files));
    await runImport({
      input,
      reader,
      target,
      report,
      times: new TimeReader(settings.timeZone, settings.dateOrder),
      choices: { names: new NameOverrides(names, 'names'), sameNames, isPublic },
      observer: { found: ignore, planned: ignore, progress: ignore },
    });
    return report;
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** Rejects if anything is refused. */
export async function transcriptOf(files: Files, settings: Settings = {}): Promise<readonly string[]> {
  const world = new World();
  const { problems } = await importFiles(world, files, settings);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  return await transcript(world);
}

/** Each conversation with its members, then its messages. `!` marks a disabled account. */
export async function transcript(world: World): Promise<readonly string[]> {
  const names = new Map<string, string>();
  const namesOf = (accounts: readonly string[]): string =>
    accounts
      .map((each) => names.get(each) ?? 'deleted')
      .sort()
      .join(' ');
  const lines: string[] = [];
  const extend = (text: string): number => lines.push(`${lines.pop()} ${text}`);
  for (const record of await exported(world)) {
    const { kind } = record;
    const line = new Entry(record, '');
    if (kind === 'account')
      names.set(line.text('account'), line.text('name') + (line.flag('disabled') ? '!' : ''));
    if (kind.endsWith('group'))
      lines.push(kind === 'unnamed-group' ? 'unnamed:' : `#${line.text('name')} ${kind}:`);
    if (kind === 'member') extend(namesOf([line.text('account')]));
    if (kind === 'direct') lines.push(`direct: ${namesOf(line.texts('ends'))}`);
    if (kind === 'message') lines.push(messageLine(line, namesOf([line.text('from')])));
    if (kind === 'amended' && record.editedMs !== 0) extend('(edited)');
    for (const each of line.list('reactions'))
      extend(`[${each.text('reaction')} ${namesOf(each.texts('accounts'))}]`);
    if (kind === 'pin') lines.push(`pinned: ${record.sequence}`);
    if (kind === 'details')
      lines.push(`details: ${record.topic}|${record.description}|${namesOf(line.texts('moderators'))}`);
  }
  return lines;
}

function messageLine(line: Entry, author: string): string {
  const time = new Date(Number(line.text('sentMs'))).toISOString().slice(0, 19).replace('T', ' ');
  const parent = line.has('replyTo') ? `${line.flag('inThread') ? 'in' : 'to'} ${line.text('replyTo')}` : '';
  const head = [line.text('sequence'), time, author, parent, line.at('body').text('manner', 'via')];
  return `${head.filter(Boolean).join(' ')}: ${line.at('body').text('text')}`;
}
