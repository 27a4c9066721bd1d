/** At most `chars` UTF-16 units, the last of them `…` if something is missing. Never ends in half a character. */
export function shorten(text: string, chars: number): string {
  if (text.length <= chars) return text;
  return `${text
    .slice(0, chars - 1)
    .replace(/\p{Surrogate}$/u, '')
    .trimEnd()}…`;
}

/** The same on one line, without control characters. */
export function shortLine(text: string, chars: number): string {
  return shorten(text.replace(/[\s\p{Cc}]+/gu, ' ').trim(), chars);
}
