/** Texts of messages: formatting codes and CTCP on the way in, line limits on the way out. */
import { escapeLine } from '../escape.ts';

const nonAscii = /[\u0080-\uffff]/;
const colour = '\\x03(?:\\d{1,2}(?:,\\d{1,2})?)?';
const hexColour = '\\x04(?:[0-9a-f]{6}(?:,[0-9a-f]{6})?)?';
/** Bold, reset, monospace, reverse, italics, strikethrough, underline. */
const style = '[\\x02\\x0f\\x11\\x16\\x1d-\\x1f]';
const formatting = new RegExp(`${colour}|${hexColour}|${style}`, 'gi');
const ctcpMark = '\x01';
/** Further line breaks are shown as `\n`: each line costs every reader a prefix and tags. */
const separateLines = 250;

export function stripFormatting(text: string): string {
  return text.replace(formatting, '');
}

/** Null for CTCP other than ACTION. */
export function parseText(typed: string): { readonly text: string; readonly isAction: boolean } | null {
  const text = stripFormatting(typed).replaceAll(ctcpMark, '');
  if (!typed.startsWith(ctcpMark)) return { text, isAction: false };
  return /^ACTION( |$)/i.test(text) ? { text: text.slice('ACTION '.length), isAction: true } : null;
}

export interface TextPart {
  readonly text: string;
  /** Continues the previous part without a line break. */
  readonly isContinuation: boolean;
}

/** At least one part. Splits behind a space where there is one, and drops blank lines. `maxBytes` must hold any character. */
export function splitText(text: string, maxBytes: number): readonly TextPart[] {
  const parts: TextPart[] = [];
  const lines = text.split(/[\r\n]/).filter((line) => line.trim() !== '');
  for (const line of [...lines.slice(0, separateLines), lines.slice(separateLines).join('\n')]) {
    let rest = escapeLine(line.replaceAll('\t', '    '));
    for (let isContinuation = false; rest !== ''; isContinuation = true) {
      const fitting = truncate(rest, maxBytes);
      const space = fitting.length < rest.length ? fitting.lastIndexOf(' ') : -1;
      const end = space > 0 ? space + 1 : Math.max(1, fitting.length);
      parts.push({ text: rest.slice(0, end), isContinuation });
      rest = rest.slice(end);
    }
  }
  return parts.length > 0 ? parts : [{ text: ' ', isContinuation: false }];
}

/** The longest start that fits, in whole code points. */
export function truncate(text: string, maxBytes: number): string {
  // A UTF-16 unit takes at most three bytes.
  if (3 * text.length <= maxBytes || (text.length <= maxBytes && !nonAscii.test(text))) return text;
  let bytes = 0;
  let end = 0;
  for (const char of text) {
    bytes += bytesOf(char);
    if (bytes > maxBytes) break;
    end += char.length;
  }
  return text.slice(0, end);
}

/** In UTF-8. */
export function byteLength(text: string): number {
  if (!nonAscii.test(text)) return text.length;
  let bytes = 0;
  for (const char of text) bytes += bytesOf(char);
  return bytes;
}

function bytesOf(char: string): number {
  if (char < '\u0080') return 1;
  return char < '\u0800' ? 2 : 2 + char.length;
}
