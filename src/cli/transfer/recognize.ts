/** Finds out which system has written the files. */
import { CodedError } from '../../base/errors.ts';
import { adminCommand } from '../../base/package-files.ts';
import { headOf, type Input, type InputFile } from './input/input.ts';
import { asciiOf } from './input/text.ts';
import type { Reader } from './model.ts';
import { discord } from './readers/discord.ts';
import { irc } from './readers/irc.ts';
import { mattermost } from './readers/mattermost.ts';
import { messenger } from './readers/messenger.ts';
import { rocketChat } from './readers/rocket-chat.ts';
import { slack } from './readers/slack.ts';
import { sql } from './readers/sql.ts';
import { telegram } from './readers/telegram.ts';
import { whatsApp } from './readers/whatsapp.ts';
import { zulip } from './readers/zulip.ts';
import { quote } from './report.ts';

/** It is imported line by line with its own sequences and cursors, and so has no reader. */
const ownExport = {
  title: 'an export of Conclave',
  recognizes: (_path: string, head: string) => /^\s*\{.*"kind"\s*:\s*"conclave-export"/.test(head),
};

type Format = Reader | typeof ownExport;

/** Those with the most distinctive signs first. */
const formats: readonly Format[] = [
  ownExport,
  zulip,
  rocketChat,
  slack,
  mattermost,
  discord,
  telegram,
  messenger,
  whatsApp,
  irc,
  sql,
];

/** Beginnings of files that are often given by mistake. */
const mistakes: readonly (readonly [RegExp, string])[] = [
  [/^\s*$/, 'it is empty'],
  [/^CONCLAVE BACKUP/, `it is a backup: ${adminCommand('restore')}`],
  [/^SQLite format 3/, 'it is an SQLite database'],
  [/^(?:PK\p{Cc}|7z\xbc\xaf|Rar!|BZh\d|\xfd7zXZ|\(\xb5\/\xfd)/u, 'it is an archive: unpack it first'],
  [/^\s*<(?:!doctype html|html)/i, 'it is a web page: export again, as JSON'],
  [
    /^\s*\[[\s\S]*"(?:ts|team_id)"\s*:|"zerver_message"/,
    'it is one part of an export: import the whole archive or folder',
  ],
];

export interface Source {
  readonly format: Format;
  readonly files: readonly InputFile[];
}

/** The files nearest to the top decide, since deeper ones may be attachments of any kind. Rejects with CodedError USAGE. */
export async function recognize(input: Input, asked?: Reader): Promise<Source> {
  const found: { file: InputFile; format: Format; depth: number }[] = [];
  for (const file of input.files()) {
    const isSlackDay = input.fileCount > 1 && /\/\d{4}-\d\d-\d\d\.json$/.test(file.path);
    if (isSlackDay) continue;
    const head = asciiOf(await headOf(file));
    const format = formats.find((each) => each.recognizes(file.path, head));
    if (format !== undefined) found.push({ file, format, depth: input.depthOf(file) });
  }
  const [top] = found.toSorted(
    (a, b) => a.depth - b.depth || formats.indexOf(a.format) - formats.indexOf(b.format),
  );
  if (top === undefined) {
    const all = [...input.files()];
    if (asked === undefined)
      throw await unrecognized(all.toSorted((a, b) => input.depthOf(a) - input.depthOf(b)));
    return { format: asked, files: all };
  }
  const { format, file } = top;
  if (asked !== undefined && asked !== format)
    throw new CodedError('USAGE', `${file.path} is ${format.title}, not ${asked.title}`);
  // WhatsApp puts attachments beside the chat.
  const rival = found.find(
    (each) => each.depth === top.depth && each.format !== format && (format !== whatsApp || each.depth === 0),
  );
  if (rival !== undefined) {
    throw new CodedError(
      'USAGE',
      `${file.path} is ${format.title}, and ${rival.file.path} is ${rival.format.title}: import one system at a time`,
    );
  }
  const own = found.filter(
    (each) => each.format === format && (each.depth === top.depth || !isAttachment(each.file, each.depth)),
  );
  return { format, files: own.map((each) => each.file) };
}

/** Somebody may have posted an export as a file. */
function isAttachment({ path }: InputFile, depth: number): boolean {
  const folders = path.split('/').slice(-depth, -1);
  return folders.some((folder) => /^(?:_*uploads|attachments|files|teams|.*_Files)$/.test(folder));
}

async function unrecognized(files: readonly InputFile[]): Promise<CodedError> {
  const [file] = files;
  if (file === undefined) return new CodedError('USAGE', 'there is no file to import');
  const head = asciiOf(await headOf(file));
  const known =
    'Slack, Mattermost, Rocket.Chat, Zulip, Discord, Telegram, WhatsApp, IRC, MySQL, the messenger or Conclave';
  const cause =
    mistakes.find(([sign]) => sign.test(head))?.[1] ??
    `it begins with ${quote(head.slice(0, 24))}, unlike the files of ${known}`;
  const subject =
    files.length === 1
      ? `${file.path} cannot be imported`
      : `none of ${files.length} files can be imported, such as ${file.path}`;
  return new CodedError('USAGE', `${subject}: ${cause}`);
}
