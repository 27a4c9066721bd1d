/** Logs of IRC. The channel and the date come from the lines or from the path. */
import { isUtf8 } from 'node:buffer';
import { posix, resolve, sep } from 'node:path';
import { CodedError } from '../../../base/errors.ts';
import { decodeText } from '../../../base/text-decoding.ts';
import { westernEncoding } from '../../../base/western-text.ts';
import { headOf, type Input, type InputFile } from '../input/input.ts';
import { type TextLine, textLines, textOf } from '../input/text.ts';
import { type DateOrder, DateSurvey, dayMs, TimeReader } from '../input/times.ts';
import type { Conversation, ReadContext, Reader } from '../model.ts';
import { quote, systemNotice } from '../report.ts';
import { parseIrcLine, type Speech } from './irc-lines.ts';
import { LogOrder } from './log-order.ts';

const datePattern = /(?<!\d)((?:19|20)\d\d)[-_./]?(0[1-9]|1[0-2])[-_./]?(0[1-9]|[12]\d|3[01])(?!\d)/g;
const channelEvent =
  /(?:has joined|\) joined|has left|Irssi:|Now talking (?:on|in)|Session Ident:) (#[^\s,:]+)/;
const joinEvent = /^\s*\*+ (?:Joins|Parts): |joined the channel$/;
const topicEvent =
  /(?:changed the topic of \S+ to: |Topic for \S+: )(.*)|changes topic to ['"](.*)['"]$|has changed topic for .*to "(.*)"$/;
/** Conversations with services hold passwords. A file name may also contain a network or date; one with `#` is a channel's. */
const service = /(?:^|\/)(?:[^/#]*[-_. ])?(?:nickserv|chanserv|\*status)(?![a-z])[^/#]*(?:$|\/)/i;

export const irc: Reader = {
  system: 'irc',
  title: 'an IRC log',
  hasFilePerConversation: true,
  recognizes(_path, head) {
    const lines = head
      .trimStart()
      .split(/[\r\n]+/, 50)
      .filter((line) => line.trim() !== '');
    const known = lines.filter((line) => parseIrcLine(line).kind !== 'unknown');
    return 2 * known.length >= lines.length && known.some((line) => /\d:\d\d|^\d{10}/.test(line));
  },
  async read(files, context) {
    const conversations = new Map<string, Conversation>();
    for (const file of files) {
      if (service.test(file.path)) {
        context.report.note('left out: conversations with services', file.path);
        continue;
      }
      const { conversation, order } = await survey(file, context);
      const earlier = conversations.get(conversation.id);
      const topic = conversation.topic || (earlier?.topic ?? '');
      if (await readLog(file, conversation.id, new LogClock(file, context.times, order), context)) {
        conversations.set(conversation.id, {
          ...(earlier?.kind === 'public' ? earlier : conversation),
          topic,
        });
      }
    }
    for (const conversation of conversations.values()) context.sink.conversation(conversation);
    return 'coarse';
  },
};

/** A log without any sign of a channel may be that of a private conversation. */
async function survey(file: InputFile, { input, times }: ReadContext) {
  const dates = new DateSurvey();
  const names = namesIn(file);
  let channel = names
    .slice(-2)
    .flatMap((name) => /#.+/.exec(name)?.[0] ?? [])
    .at(-1);
  let [topic, hasJoins] = ['', false];
  for await (const { text, where } of linesOf(input, file)) {
    const line = parseIrcLine(text);
    if (line.kind === 'speech') dates.add(line.date, where);
    if (line.kind !== 'event') continue;
    const short = line.text.slice(0, 1_024).replace(/\s/g, ' ');
    channel ??= channelEvent.exec(short)?.[1];
    hasJoins ||= joinEvent.test(short);
    topic = topicEvent.exec(short)?.slice(1).join('') ?? topic;
  }
  const name = channel ?? names.at(-1) ?? 'irc';
  const kind = channel !== undefined || hasJoins ? 'public' : 'unstated';
  const conversation: Conversation = {
    id: name.toLowerCase(),
    kind,
    name: name.replace(/^#+/, ''),
    topic,
    includesAuthors: true,
  };
  return { conversation, order: times.orderOf(dates) };
}

function absolutePath(file: InputFile): string {
  return resolve(file.path).replaceAll(sep, posix.sep);
}

/** The parts of the path without dates and extensions. */
function namesIn(file: InputFile): readonly string[] {
  const path = absolutePath(file)
    .replace(/(?:\.(?:log|txt|weechatlog|gz|\d+))+$/i, '')
    .replace(datePattern, '');
  return path
    .split('/')
    .map((name) => name.replace(/^[-_. ]+|[-_. ]+$/g, ''))
    .filter((name) => !/^[\d-]*$/.test(name));
}

/** Resolves to whether anybody has said something. */
async function readLog(
  file: InputFile,
  conversation: string,
  clock: LogClock,
  { input, sink, report }: ReadContext,
): Promise<boolean> {
  const log = new LogOrder();
  let hasSpeech = false;
  for await (const { text: raw, where, isGuessed } of linesOf(input, file)) {
    const line = parseIrcLine(raw);
    if (line.kind === 'day') clock.beginDay(line.date, where);
    if (line.kind === 'event') report.note(systemNotice, where);
    if (line.kind === 'unknown' && raw.trim() !== '')
      report.refuse(where, `${quote(raw)} is not a line of an IRC log`);
    if (line.kind !== 'speech') continue;
    const sentMs = clock.timeOf(line, where);
    if (sentMs === null) {
      report.refuse(where, `${quote(`${line.date} ${line.clock}`.trim())} is not a time`);
      continue;
    }
    if (isGuessed)
      report.note('lines that are not UTF-8, read as windows-1252 (--encoding names another)', where);
    const { nick, text, manner } = line;
    const author = nick.toLowerCase();
    sink.person({ id: author, name: nick });
    sink.message(log.place({ where, conversation, author, sentMs, text, manner }));
    hasSpeech = true;
  }
  return hasSpeech;
}

/** Each client of a channel sends its own encoding, so each line is decoded by itself. */
async function* linesOf(
  input: Input,
  file: InputFile,
): AsyncGenerator<TextLine & { readonly isGuessed?: boolean }> {
  const { encoding } = input.options;
  const isUtf16 = (await headOf(file)).subarray(0, 4).includes(0);
  if (isUtf16 || /2022/.test(encoding ?? '')) return yield* textLines(textOf(input, file), file.path);
  const undecoded = async function* () {
    for await (const piece of input.unpacked(file)) yield Buffer.from(piece).toString('latin1');
  };
  for await (const { text, where } of textLines(undecoded(), file.path)) {
    const bytes = Buffer.from(text, 'latin1');
    if (isUtf8(bytes)) yield { text: bytes.toString().replace(/^\ufeff/, ''), where };
    else
      yield {
        text: decodeLine(bytes, encoding ?? westernEncoding, where),
        where,
        isGuessed: encoding === undefined,
      };
  }
}

function decodeLine(bytes: Uint8Array, encoding: string, where: string): string {
  try {
    return decodeText(bytes, encoding);
  } catch (error) {
    throw error instanceof CodedError ? new CodedError(error.code, `${where}: ${error.message}`) : error;
  }
}

/** Completes times that lack the date or the year. */
class LogClock {
  readonly #times: TimeReader;
  readonly #calendar = new TimeReader();
  readonly #order: DateOrder | undefined;
  /** A time of the current day, as if in UTC. */
  #day: Date | null = null;
  #lastMs = 0;

  constructor(file: InputFile, times: TimeReader, order: DateOrder | undefined) {
    this.#times = times;
    this.#order = order;
    const named = [...absolutePath(file).matchAll(datePattern)].at(-1);
    if (named !== undefined) this.beginDay(named.slice(1).join('-'), file.path);
  }

  beginDay(date: string, where: string): void {
    const ms = this.#calendar.parse(date, this.#order);
    if (ms === null)
      throw new CodedError('USAGE', `${where}: ${quote(date)} is not a date in English or in digits`);
    this.#day = new Date(ms);
    this.#lastMs = 0;
  }

  timeOf({ date, clock }: Speech, where: string): number | null {
    if (!clock.includes(':') || /\d{4}|[./-]/.test(date))
      return this.#times.parse(`${date} ${clock}`, this.#order);
    const day = this.#day;
    if (day === null)
      throw new CodedError(
        'USAGE',
        `${where}: the log does not name its date: put it into the name of the file, as in #team-2024-03-25.log`,
      );
    const read = () =>
      this.#times.parse(
        `${date === '' ? day.toISOString().slice(0, 10) : `${date} ${day.getUTCFullYear()}`} ${clock}`,
      );
    let ms = read();
    // A clock that goes far back has passed midnight, or New Year.
    if (ms !== null && this.#lastMs - ms > (date === '' ? dayMs / 2 : 180 * dayMs)) {
      if (date === '') day.setUTCDate(day.getUTCDate() + 1);
      else day.setUTCFullYear(day.getUTCFullYear() + 1);
      ms = read();
    }
    this.#lastMs = ms ?? this.#lastMs;
    return ms;
  }
}
