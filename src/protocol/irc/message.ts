/** IRC lines with IRCv3 tags, to data and back. */
import { escapeLine } from '../escape.ts';
import { byteLength, truncate } from './text.ts';

/** A line without its tags and its CR LF. */
export const lineBytes = 510;
/** The tags of a client, with the `@` and the space behind them. */
const clientTagBytes = 4_096;
/** Replies repeat words of the client; the bound leaves space for the explanation. */
const wordBytes = 128;

export interface Incoming {
  readonly tags: ReadonlyMap<string, string>;
  /** In upper case; empty for a blank line. */
  readonly command: string;
  readonly params: readonly string[];
  /** The parameters as they were typed. */
  readonly rawParams: string;
  readonly isTooLong: boolean;
}

/** Undefined values are left out. */
export type Tags = Readonly<Record<string, string | undefined>>;

export interface Outgoing {
  readonly tags?: Tags;
  readonly source?: string;
  readonly command: string;
  readonly params?: readonly string[];
  /** The last parameter, which may contain spaces. */
  readonly text?: string | undefined;
  /** Sends `text` as a CTCP ACTION. */
  readonly isAction?: boolean;
}

const escapes = new Map([
  [';', ':'],
  [' ', 's'],
  ['\\', '\\'],
  ['\r', 'r'],
  ['\n', 'n'],
]);
const unescapes = new Map(Array.from(escapes, ([char, code]) => [code, char]));

/** Accepts every text. Ignores the source, which a client cannot choose. */
export function parseLine(line: string): Incoming {
  const [, tags = '', body = ''] = /^\ufeff?(@[^ ]* *)?(.*)$/s.exec(line) ?? [];
  const [, command = '', rawParams = ''] = /^ *(?::[^ ]* *)?([^ ]*) *(.*)$/s.exec(body) ?? [];
  const colon = ` ${rawParams}`.indexOf(' :');
  const words = wordsOf(colon < 0 ? rawParams : rawParams.slice(0, colon));
  return {
    tags: new Map(wordsOf(tags.slice(1), /[; ]/).map(parseTag)),
    command: command.toUpperCase(),
    params: colon < 0 ? words : [...words, rawParams.slice(colon + 1)],
    rawParams,
    isTooLong: byteLength(tags) > clientTagBytes || byteLength(body) > lineBytes,
  };
}

/** The items of a list, without empty ones. */
export function wordsOf(list: string, separator: string | RegExp = ' '): string[] {
  return list.split(separator).filter((word) => word !== '');
}

function parseTag(tag: string): [string, string] {
  const [name = '', ...value] = tag.split('=');
  return [name, value.join('=').replace(/\\(.?)/gs, (_, code: string) => unescapes.get(code) ?? code)];
}

/**
 * One line with its CR LF, whatever the parameters contain: control characters are escaped, a word that would shift the others becomes `*`,
 * and the line ends at the limit. Callers split what must arrive whole (`freeBytes`).
 */
export function formatLine(message: Outgoing, tags: Tags = message.tags ?? {}): string {
  let start = '';
  for (const name of Object.keys(tags)) {
    const value = tags[name];
    if (value !== undefined) start += (start === '' ? '@' : ';') + formatTag(name, value);
  }
  return `${start}${start === '' ? '' : ' '}${truncate(bodyOf(message), lineBytes)}\r\n`;
}

function formatTag(name: string, value: string): string {
  const escaped = value.replace(/[; \\\r\n]/g, (char) => `\\${escapes.get(char)}`);
  return value === '' ? name : `${name}=${escapeLine(escaped)}`;
}

/** Bytes that the text of this message may have. */
export function freeBytes(message: Outgoing): number {
  return lineBytes - byteLength(bodyOf({ ...message, text: '' }));
}

/** Repeats the message as often as its text needs to list all items. */
export function packItems(message: Outgoing, items: Iterable<string>, separator = ' '): Outgoing[] {
  return packTexts(items, freeBytes(message), separator).map((text) => ({ ...message, text }));
}

/** Joins the items to texts of at most `maxBytes`. A longer item stands alone. */
export function packTexts(items: Iterable<string>, maxBytes: number, separator = ' '): string[] {
  const lines: string[][] = [];
  let usedBytes = Number.POSITIVE_INFINITY;
  for (const item of items) {
    usedBytes += separator.length + byteLength(item);
    if (usedBytes > maxBytes) {
      lines.push([]);
      usedBytes = byteLength(item);
    }
    lines.at(-1)?.push(item);
  }
  return lines.map((line) => line.join(separator));
}

/** Wraps lines in a batch. Lines of a nested batch keep their reference. */
export function inBatch(
  reference: string,
  start: Omit<Outgoing, 'command'>,
  lines: readonly Outgoing[],
): Outgoing[] {
  return [
    { ...start, command: 'BATCH', params: [`+${reference}`, ...(start.params ?? [])] },
    ...lines.map((line) => withTags(line, { batch: reference })),
    { ...start, tags: {}, command: 'BATCH', params: [`-${reference}`] },
  ];
}

/** Adds the tags that the message lacks. */
export function withTags(message: Outgoing, tags: Tags): Outgoing {
  return { ...message, tags: { ...tags, ...message.tags } };
}

function bodyOf({ source, command, params = [], text, isAction }: Outgoing): string {
  const words = params.map((word) =>
    /^[^ :][^ ]*$/.test(word) ? truncate(escapeLine(word), wordBytes) : '*',
  );
  const head = [...(source === undefined ? [] : [`:${source}`]), command, ...words].join(' ');
  if (text === undefined) return head;
  return isAction === true ? `${head} :\x01ACTION ${escapeLine(text)}\x01` : `${head} :${escapeLine(text)}`;
}
