/** The text of "Export chat": `31/12/23, 23:59 - Ann: text` on Android, `[31/12/23, 23:59:01] Ann: text` on iOS, in the phone's language. */
import { posix } from 'node:path';
import { CodedError } from '../../../base/errors.ts';
import type { InputFile } from '../input/input.ts';
import { maxLineChars, textLines, textOf } from '../input/text.ts';
import { DateSurvey } from '../input/times.ts';
import { type Conversation, type Message, mention, type ReadContext, type Reader } from '../model.ts';
import { quote, systemNotice } from '../report.ts';
import { conversationAmong, withDoubledMarks } from './conversions.ts';
import { LogOrder } from './log-order.ts';

const date = String.raw`\p{Nd}{1,4}\p{Cf}?[./-] ?\p{Nd}{1,2}\p{Cf}?[./-] ?\p{Nd}{1,4}`;
const time = String.raw`${date}[.,،]?\s[^\p{Nd}\]]{0,6}\p{Nd}{1,2}[:.]\p{Nd}{2}(?:[:.]\p{Nd}{2})?[\p{L}\p{Zs}\p{Cf}./]{0,12}?`;
const beginning = new RegExp(String.raw`^\p{Cf}*(?:\[(${time})\]|(${time}) [-–]|(${time}):)\s(.*)$`, 'su');
/** A colon within quotation marks belongs to a notice, such as a new subject. */
const authored = /^((?:[^:"“„«<]|["“„«][^:"“”»]{0,40}["“”»]|(?<!^)<){1,80}):\s?(.*)$/s;
const titled =
  /^(?:WhatsApp[ -]Chat (?:-|with|mit|met)|(?:Chat de|Conversa do|Discussion|Chat) WhatsApp (?:con|com|avec)) (.+?)(?: \(\d+\))?$/i;
/** iOS begins what it has written itself with a left-to-right mark. */
const generated = '\u200e';
const edited =
  / ?\u200e?<(?:This message was edited|Diese Nachricht wurde bearbeitet|Se editó este mensaje|Ce message a été modifié|Mensagem editada)\.?>$/;
const attached =
  /\u200e?<[^:<>\n]{1,30}: ([^<>\n]{1,255}\.\w{1,8})>$|^\u200e?([^\n/]{1,255}\.\w{1,8}) \(([^()\n]{1,30})\)$/m;
const omitted = /^<(Medi[^<>\n]{1,30}|M[éí]dia[^<>\n]{1,30}|Multimedia omitido)>$|\u200e(\w+) omitted$/i;

interface Posting {
  readonly where: string;
  readonly time: string;
  /** Empty for a notice. */
  readonly author: string;
  text: string;
}

export const whatsApp: Reader = {
  system: 'whatsapp',
  title: 'a WhatsApp chat',
  recognizes(_path, head) {
    // In UTF-16, the marks and the narrow space leave two ASCII bytes each.
    const text = Buffer.from(head, 'latin1')
      .toString()
      .replace(/\p{Cc} (?=\[)| \p{Cc}(?=\[)/gu, '');
    const rests = text
      .trimStart()
      .split(/[\r\n]+/, 20)
      .flatMap((line) => beginning.exec(line)?.[4] ?? []);
    return (
      rests.some((rest) => authored.test(rest) || !rest.startsWith('*')) &&
      !rests.some((rest) => /^<\S+> /.test(rest))
    );
  },
  async read(files, context) {
    for (const file of files) await readChat(file, context);
    return 'coarse';
  },
};

async function readChat(file: InputFile, context: ReadContext): Promise<void> {
  const { sink, times, report } = context;
  const dates = new DateSurvey();
  /** Whether each author has written anything themselves: on iOS, the group is the author of its notices. */
  const authors = new Map<string, boolean>();
  let firstTime = '';
  for await (const { time, where, author, text } of postingsOf(file, context)) {
    dates.add(time, where);
    firstTime ||= time;
    if (author !== '' && authors.get(author) !== true)
      authors.set(author, !text.startsWith(generated) || attached.test(text) || omitted.test(text));
  }
  const order = times.orderOf(dates);
  const people = [...authors].flatMap(([author, hasWritten]) => (hasWritten ? [author] : []));
  const conversation = conversationOf(file, people, times.parse(firstTime, order));
  sink.conversation(conversation);
  for (const name of people) sink.person({ id: name, name });
  const log = new LogOrder();
  for await (const { time, where, author, text } of postingsOf(file, context)) {
    const sentMs = times.parse(time, order);
    const isNotice =
      authors.get(author) !== true ||
      /^\u200eMessages and calls are end-to-end|^\u200e?(?:This message was deleted|You deleted this message)\.?$/.test(
        text,
      );
    if (time === '') report.refuse(where, `${quote(text)} does not begin with a time`);
    else if (isNotice) report.note(systemNotice, where);
    else if (sentMs === null) report.refuse(where, `${quote(time)} is not a time`);
    else {
      const editedMs = edited.test(text) ? sentMs : 0;
      const content = contentOf(text.replace(edited, ''), file, context);
      sink.message(log.place({ where, conversation: conversation.id, author, sentMs, editedMs, ...content }));
    }
  }
}

/** A message continues until the next line that begins with a time. */
async function* postingsOf(file: InputFile, { input }: ReadContext): AsyncGenerator<Posting> {
  let open: Posting | null = null;
  /** Bracketed lines within an Android export are messages that somebody has pasted. */
  let hasBrackets: boolean | null = null;
  for await (const { text: line, where } of textLines(textOf(input, file), file.path)) {
    const [, bracketed, dashed, plain, rest] = beginning.exec(line) ?? [];
    if (rest !== undefined) hasBrackets ??= bracketed !== undefined;
    if (rest !== undefined && hasBrackets === (bracketed !== undefined)) {
      if (open !== null) yield trimmed(open);
      const [, name = '', text = rest] = authored.exec(rest) ?? [];
      const author = name
        .replace(/[\u200e\u200f\u202a-\u202e]|^~/g, '')
        .replace(/\s+/g, ' ')
        .trim()
        .normalize('NFC');
      open = { where, time: bracketed ?? dashed ?? plain ?? '', author, text };
    } else if (open !== null) {
      open.text += `\n${line}`;
      if (open.text.length > maxLineChars)
        throw new CodedError('USAGE', `${open.where}: the message does not end`);
    } else if (line.trim() !== '') open = { where, time: '', author: '', text: line };
  }
  if (open !== null) yield trimmed(open);
}

function trimmed(posting: Posting): Posting {
  return { ...posting, text: posting.text.trimEnd() };
}

/** Only the name of the file or archive names the chat. Files that were renamed to the same name differ in their first time. */
function conversationOf(
  { path }: InputFile,
  members: readonly string[],
  firstMs: number | null,
): Conversation {
  const named = posix.basename(path) === '_chat.txt' && path.includes('/') ? posix.dirname(path) : path;
  const stem = posix
    .basename(named)
    .replace(/\.(?:txt|zip)$/i, '')
    .normalize('NFC');
  const title = titled.exec(stem)?.[1];
  if (members.length === 2 && (title === undefined || members.includes(title)))
    return conversationAmong(members);
  return { id: title ?? `${stem} ${firstMs}`, kind: 'private', name: title ?? stem, members };
}

function contentOf(
  given: string,
  file: InputFile,
  { input }: ReadContext,
): Pick<Message, 'text' | 'attachments'> {
  const [marker = '', ofIos, ofAndroid, label] = attached.exec(given) ?? [];
  const name = ofIos ?? ofAndroid ?? '';
  const path = input.attachment(file, name);
  if (path !== undefined || marker.startsWith(generated) || label === 'file attached') {
    return { text: markdownOf(given.replace(marker, '').trim()), attachments: [{ name, path }] };
  }
  const [missing, , kind = 'media'] = omitted.exec(given) ?? [];
  if (missing === undefined) return { text: markdownOf(given) };
  return { text: markdownOf(given.replace(missing, '').trim()), attachments: [{ name: kind }] };
}

function markdownOf(text: string): string {
  return withDoubledMarks(text.replaceAll(generated, '')).replace(
    /@\u2068~?([^\u2068\u2069]+)\u2069/g,
    (_, name: string) => mention(name.trim(), name),
  );
}
