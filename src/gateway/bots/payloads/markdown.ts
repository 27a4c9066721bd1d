/** Writes Markdown. Empty input gives empty output, so that missing fields leave no trace. */
import { shorten, shortLine } from '../../../base/shorten.ts';

const titleChars = 256;
const excerptChars = 500;
const excerptLines = 6;
/** Alerts link to whole queries. */
const urlChars = 4_000;
const listedItems = 10;

/** An address, which stays as it is, or a character that would be markup. `_` within a word is none. */
const markup = /(https?:\/\/[^\s\\`*[\]<>]+)|[\\`*[\]~]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;

/** Keeps text from being read as Markdown. Escapes little, since line clients show the backslashes. */
export function literal(text: string): string {
  return (
    text
      .replace(markup, (found, address?: string) => address ?? `\\${found}`)
      .replace(/^(?=#{1,6}(?: |$)|>)/gm, '\\')
      // The title of a stranger's issue must not notify a whole group.
      .replace(/(?<![\w/])@(?:all|everyone|channel|here)\b/gi, '`$&`')
  );
}

/** A name or title as one line of literal text. */
export function title(text: string): string {
  return literal(shortLine(text, titleChars));
}

export function bold(markdown: string): string {
  return markdown === '' ? '' : `**${markdown}**`;
}

export function code(text: string): string {
  const line = shortLine(text, titleChars);
  return line === '' || line.includes('`') ? literal(line) : `\`${line}\``;
}

export function codeBlock(text: string): string {
  return `\`\`\`\n${text.replace(/^\n|\n$/g, '')}\n\`\`\``;
}

/** Only the label, if `url` is no web address. */
export function link(label: string, url: string): string {
  if (!isWebAddress(url)) return title(label);
  const target = new URL(url).href.replace(/[()\\`]/g, (found) => `%${found.charCodeAt(0).toString(16)}`);
  return label.trim() === '' || label === url ? target : `[${title(label)}](${target})`;
}

/** Nothing, if `url` is no web address. */
export function optionalLink(label: string, url: string): string {
  return isWebAddress(url) ? link(label, url) : '';
}

function isWebAddress(url: string): boolean {
  return url.length <= urlChars && /^https?:\/\//i.test(url) && URL.canParse(url);
}

export function quote(markdown: string): string {
  return markdown === '' ? '' : markdown.replace(/^/gm, '> ');
}

/** The beginning of a description or comment, without the HTML comments of templates. */
export function excerpt(text: string): string {
  const all = text
    .replace(/<!--[\s\S]*?(?:-->|$)/g, '')
    .split('\n')
    .filter(isPresent);
  const kept = all.slice(0, excerptLines).join('\n') + (all.length > excerptLines ? ' …' : '');
  return quote(literal(shorten(kept.replace(/^#{1,6} /gm, ''), excerptChars)));
}

/** `name` is text, `value` Markdown. */
export function field(name: string, value: string): string {
  const label = title(name).replace(/:$/, '');
  return (value.includes('\n') ? lines : words)(label && bold(`${label}:`), value);
}

/** The first items, and how many of `total` are left out. */
export function firstOf<Item>(
  items: readonly Item[],
  write: (item: Item) => string,
  total = items.length,
): readonly string[] {
  const shown = items.slice(0, listedItems).map(write);
  return total > shown.length ? [...shown, `… and ${total - shown.length} more`] : shown;
}

export function bullets(items: readonly string[]): string {
  return lines(items.map((item) => item && `- ${item}`));
}

function isPresent(part: string): boolean {
  return part.trim() !== '';
}

function joinWith(separator: string) {
  return (...parts: readonly (string | readonly string[])[]): string =>
    parts.flat().filter(isPresent).join(separator);
}

export const words = joinWith(' ');
export const dotted = joinWith(' · ');
export const lines = joinWith('\n');
export const paragraphs = joinWith('\n\n');

/** A dot in the nearest colour, for `#rrggbb`: senders show success and failure by the colour alone. Nothing for grey. */
function colourDot(colour: string): string {
  const [, ...parts] = /^#?([\da-f]{2})([\da-f]{2})([\da-f]{2})$/i.exec(colour) ?? [];
  const [red = 0, green = 0, blue = 0] = parts.map((part) => Number.parseInt(part, 16));
  const strongest = Math.max(red, green, blue);
  if (strongest - Math.min(red, green, blue) < 48) return '';
  if (strongest === red) return green - blue > (red - blue) / 3 ? '🟡' : '🔴';
  return strongest === green ? '🟢' : '🔵';
}

/** An attachment or embed: a quote that begins with its colour. */
export function card(colour: string, markdown: string): string {
  const beginsWithBlock = /^(?:```|[>|]|[-*#]+ |\d+\. )/.test(markdown);
  return markdown && quote((beginsWithBlock ? lines : words)(colourDot(colour), markdown));
}
