/** Reads the times of exports, logs and dumps. */
import { CodedError } from '../../../base/errors.ts';
import { quote } from '../report.ts';

const dateOrders = ['dmy', 'mdy', 'ymd'] as const;
export type DateOrder = (typeof dateOrders)[number];

const minuteMs = 60_000;
export const dayMs = 24 * 60 * minuteMs;
const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const maxTimeChars = 64;

const numericDate = /^(\d{1,4})([./-]) ?(\d{1,2})[./-] ?(\d{1,4})\.?(?:[T,_ ]+|$)/i;
const clockTime =
  /^(\d{1,2})[:.](\d\d)(?:[:.](\d\d)(?:[.,](\d+))?)? ?(Z|UTC|GMT)? ?(?:([+-])(\d\d):?(\d\d)?)?$/i;
/** As phones write them in English, Spanish, German, Chinese, Japanese, Korean and Arabic. */
const morning = /a\.? ?m\.?|vorm\.|上午|凌晨|清晨|早上|午前|오전|ص/i;
const afternoon = /p\.? ?m\.?|nachm\.|下午|中午|傍晚|晚上|午後|오후|م/i;

export class TimeReader {
  readonly #zone: Intl.DateTimeFormat | null;
  readonly #order: DateOrder | undefined;
  /** The offsets before and after the day that was read last. */
  #offsets = { day: Number.NaN, beforeMs: 0, afterMs: 0 };
  /** Whether a time without a zone was read as UTC because none was named. */
  hasAssumedUtc = false;

  /** Throws CodedError USAGE. */
  constructor(timeZone?: string, dateOrder?: string) {
    this.#order = dateOrders.find((order) => order === dateOrder?.toLowerCase());
    if (dateOrder !== undefined && this.#order === undefined) {
      throw new CodedError('USAGE', `--date-order must be dmy, mdy or ymd, not ${quote(dateOrder)}`);
    }
    try {
      this.#zone =
        timeZone === undefined
          ? null
          : new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
    } catch (error) {
      throw new CodedError(
        'USAGE',
        `--time-zone must be a name such as Europe/Berlin, not ${quote(timeZone ?? '')}`,
        { cause: error },
      );
    }
  }

  /** Milliseconds since 1970; null if the text is no time, or a date that reads two ways. */
  parse(given: string, order = this.#order): number | null {
    if (given === '' || given.length > maxTimeChars) return null;
    const unixMs = unixTime(given.trim());
    if (unixMs !== null) return unixMs;
    const text = withNumericDate(given);
    const days = new Set(readingsOf(text, order).values());
    const [midnightMs] = days;
    const clock = clockOf(text.replace(numericDate, ''));
    if (midnightMs === undefined || days.size > 1 || clock === null) return null;
    const localMs = midnightMs + clock.ms;
    const ms = localMs - (clock.offsetMs ?? this.#offsetOf(localMs));
    return ms < 0 ? null : ms;
  }

  /** The order of day and month in a file. Throws CodedError USAGE if its dates do not tell. */
  orderOf({ votes, ambiguous }: DateSurvey): DateOrder | undefined {
    if (this.#order !== undefined || ambiguous === null) return this.#order;
    if (votes.dmy !== votes.mdy) return votes.dmy > votes.mdy ? 'dmy' : 'mdy';
    throw new CodedError(
      'USAGE',
      `${ambiguous} may have the day or the month first: add --date-order dmy or --date-order mdy`,
    );
  }

  /** A time that occurs twice when the clocks change is the earlier one. */
  #offsetOf(localMs: number): number {
    const zone = this.#zone;
    this.hasAssumedUtc = zone === null;
    if (zone === null) return 0;
    const offsetAt = (ms: number): number =>
      clockOf(`0:00${zone.format(ms).split('GMT')[1]?.slice(0, 6)}`)?.offsetMs ?? 0;
    const day = Math.floor(localMs / dayMs);
    if (day !== this.#offsets.day)
      this.#offsets = { day, beforeMs: offsetAt((day - 1) * dayMs), afterMs: offsetAt((day + 2) * dayMs) };
    const { beforeMs, afterMs } = this.#offsets;
    return beforeMs === afterMs || offsetAt(localMs - beforeMs) === beforeMs ? beforeMs : afterMs;
  }
}

/** Collects what the dates of a file say about the order of day and month. */
export class DateSurvey {
  readonly votes = { dmy: 0, mdy: 0, ymd: 0 };
  /** Place and text of the first date that reads two ways. */
  ambiguous: string | null = null;

  add(text: string, where: string): void {
    if (text.length > maxTimeChars || /^\d{4}/.test(text)) return;
    const readings = readingsOf(withNumericDate(text), undefined);
    for (const order of readings.keys()) this.votes[order] += 1;
    if (new Set(readings.values()).size > 1) this.ambiguous ??= `${where}: ${quote(text)}`;
  }
}

/** Seconds, milliseconds or microseconds. */
function unixTime(text: string): number | null {
  const [, seconds, fraction = ''] =
    /^(\d{9,10})(?:\.(\d+))?$/.exec(text) ?? /^(\d{9,10})(\d{3}|\d{6})(?:\.0+)?$/.exec(text) ?? [];
  return seconds === undefined ? null : Number(seconds) * 1_000 + fractionMs(fraction);
}

function fractionMs(digits: string): number {
  return Number(digits.slice(0, 3).padEnd(3, '0'));
}

/** Rewrites Arabic digits, `20240102030405`, and English dates such as `Mon Jun 01 00:00:19 2015` and `1 June 2015`. */
function withNumericDate(given: string): string {
  const text = given
    .replace(/[\u0660-\u0669\u06f0-\u06f9]/g, (digit) => String(digit.charCodeAt(0) % 16))
    .replace(/\p{Cf}/gu, '')
    .replace(/[\s،]+/g, ' ')
    .trim()
    .replace(/^(\d{4})(\d\d)(\d\d)T?(\d\d)(\d\d)(\d\d)/, '$1-$2-$3 $4:$5:$6');
  if (numericDate.test(text)) return text;
  const words = text
    .replace(/^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? /i, '')
    .replace(/^(\d\d?)\.?[ -]([a-z]+)\.?[ -]/i, '$2 $1 ');
  const [, name = '', day, before = '', year, after] =
    /^([a-z]{3})[a-z]*\.? (\d\d?)(?:st|nd|rd|th)?,? (\S+:\S+ )?(\d{4})(.*)$/i.exec(words) ?? [];
  const month = months.indexOf(name.toLowerCase()) + 1;
  return month === 0 ? text : `${year}-${month}-${day} ${before}${after}`;
}

/** Midnight in UTC by each order that gives a date. With dots, the day comes first. */
function readingsOf(text: string, known: DateOrder | undefined): ReadonlyMap<DateOrder, number> {
  const readings = new Map<DateOrder, number>();
  const [, first, separator, second, third] = numericDate.exec(text) ?? [];
  if (first === undefined) return readings;
  const only = first.length === 4 ? 'ymd' : (known ?? (separator === '.' ? 'dmy' : undefined));
  for (const order of only === undefined ? (['dmy', 'mdy'] as const) : [only]) {
    const part = (letter: string): number => Number([first, second, third][order.indexOf(letter)]);
    const year = part('y') < 70 ? 2000 + part('y') : part('y');
    const date = new Date(Date.UTC(year, part('m') - 1, part('d')));
    if (date.getUTCMonth() + 1 === part('m') && date.getUTCDate() === part('d'))
      readings.set(order, date.getTime());
  }
  return readings;
}

function clockOf(text: string): { readonly ms: number; readonly offsetMs: number | null } | null {
  const bare = text.replace(morning, '').replace(afternoon, '');
  const [, hours, minutes, seconds = '0', fraction = '', utc, sign, offsetHours = '0', offsetMinutes = '0'] =
    clockTime.exec(bare.trim() || '0:00') ?? [];
  if (hours === undefined || Number(hours) > 23 || Number(minutes) > 59 || Number(seconds) > 60) return null;
  const hour = bare === text ? Number(hours) : (Number(hours) % 12) + (afternoon.test(text) ? 12 : 0);
  const offsetMs = (sign === '-' ? -1 : 1) * (60 * Number(offsetHours) + Number(offsetMinutes)) * minuteMs;
  return {
    ms: (60 * hour + Number(minutes)) * minuteMs + 1_000 * Number(seconds) + fractionMs(fraction),
    offsetMs: (utc ?? sign) === undefined ? null : offsetMs,
  };
}
