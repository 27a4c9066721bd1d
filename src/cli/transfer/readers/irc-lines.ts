/** Parses one line of a log of irssi, WeeChat, ZNC, HexChat, mIRC, Eggdrop, The Lounge, or a bot that writes ISO times. */
import type { Manner } from '../../../chat/vocabulary/message-types.ts';

export type IrcLine =
  /** Names the date of the following lines. */
  | { readonly kind: 'day'; readonly date: string }
  | { readonly kind: 'event'; readonly text: string }
  | Speech
  | { readonly kind: 'unknown' };

export interface Speech {
  readonly kind: 'speech';
  /** May be empty, or lack the year. */
  readonly date: string;
  readonly clock: string;
  readonly nick: string;
  readonly text: string;
  readonly manner: Manner | undefined;
}

const day =
  /^(?:--- (?:Log opened|Day changed)|\*{4} BEGIN LOGGING AT|Session (?:Start|Time):|\[00:00(?::00)?\] ---) (.+)$/;
const untimedEvent = /^(?:--- |\*{3,4} |Session (?:Close|Ident):|=== )/;
const date = String.raw`\d{1,4}[./-]\d\d?[./-]\d{1,4}|[A-Z][a-z]{2} [ \d]?\d(?:,? \d{4})?|\d\d? [A-Z][a-z]{2}(?: \d{4})?`;
const clock = String.raw`\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?(?: ?[AaPp][Mm]\b)?(?:Z| UTC| ?[+-]\d\d:?\d\d)?|\d{10}(?:\.\d+)?`;
const timed = new RegExp(String.raw`^ *[[(]?(?:(${date})(?:T|,? \[?))?(${clock})[\])]?(.*)$`, 's');
/** With its channel mode and host, which are dropped. */
const nick = String.raw`[~&@%+!]?([^\s<>!*=:()-][^\s<>!:()]{0,63})(?:![^\s>]{1,200})?`;
const forms: readonly (readonly [RegExp, Manner | undefined])[] = [
  [new RegExp(String.raw`^\s*< *${nick}(?::#[^\s>]+)? ?>(?:\s|$)(.*)$`, 's'), undefined],
  [new RegExp(String.raw`^\s+(?:\*|Action:)\s+${nick}(?: |$)(.*)$`, 's'), 'action'],
  [new RegExp(String.raw`^ +-${nick}:#\S+-\s(.*)$`, 's'), 'notice'],
  [new RegExp(String.raw`^\t${nick}(?:\t|$)(.*)$`, 's'), undefined],
];
/** Includes notices that were not sent to the channel: services send private ones to whoever keeps the log. */
const event = /^\s*(?:-!-|\*{2,}|-->|<--|--|=!=|===|!\S+|-\S+-)(?:\s|$)|^\t+ *\t/;
const eggdropEvent =
  /^ (?:\S+ \(\S+@\S+\) |\S+ kicked from #|(?:Nick change|#\S+): |Topic changed on #|Possible future nick |Backing up |Last message repeated )/;
/** HexChat and mIRC write events like actions. */
const eventAsAction =
  /^\s+\*\s+(?:(?:Joins|Parts|Quits): |Now talking |Topic (?:for|is) |Set by |\S+ (?:\(\S+@\S+\) |has (?:quit|left|joined)(?: [(#]|$)|is now known as |sets mode\b))/;
const formatting = new RegExp(`${String.fromCharCode(3)}(?:\\d\\d?(?:,\\d\\d?)?)?|(?!\\t)\\p{Cc}`, 'gu');

/** The protocol allows 512 bytes, and 8 KiB of tags. */
const maxLineChars = 16_384;

export function parseIrcLine(given: string): IrcLine {
  if (given.length > maxLineChars) return { kind: 'unknown' };
  const line = given.replace(formatting, '').trimEnd();
  const named = day.exec(line)?.[1];
  if (named !== undefined) return { kind: 'day', date: named };
  const [, date = '', clock, rest = ''] = timed.exec(line) ?? [];
  if (clock === undefined)
    return untimedEvent.test(line) ? { kind: 'event', text: line } : { kind: 'unknown' };
  if (eventAsAction.test(rest)) return { kind: 'event', text: rest };
  for (const [form, manner] of forms) {
    const [, nick, text = ''] = form.exec(rest) ?? [];
    if (nick !== undefined) return { kind: 'speech', date, clock, nick, text, manner };
  }
  return event.test(rest) || eggdropEvent.test(rest) ? { kind: 'event', text: rest } : { kind: 'unknown' };
}
