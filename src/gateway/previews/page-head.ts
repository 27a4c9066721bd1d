/** Reads what a page says about itself: Open Graph, Twitter cards, or its title and description. */
import { Parser } from 'htmlparser2';
import { shortLine } from '../../base/shorten.ts';
import { westernEncoding } from '../../base/western-text.ts';
import { charsetOf } from '../http/request-text.ts';

/** Empty where the page says nothing. */
export interface PageHead {
  readonly title: string;
  readonly description: string;
  readonly site: string;
  /** A URL, possibly relative. */
  readonly image: string;
}

/** The parser's work for a tag grows with the number of open ones. */
const maxTags = 2_000;

/** `bytes` may end anywhere. */
export function readPageHead(bytes: Buffer, contentType: string): PageHead {
  const found = new Map<string, string>();
  let title: string | null = null;
  let tags = 0;
  const keep = (key: string, value: string): void => {
    if (!found.has(key) && value.trim() !== '') found.set(key, value);
  };
  const parser = new Parser({
    onopentag(tag, { property, name = '', content = '' }) {
      if (tag === 'meta') keep((property ?? name).toLowerCase(), content);
      if (tag === 'title') title = '';
      tags += 1;
      if (tags >= maxTags) parser.pause();
    },
    ontext(text) {
      if (title !== null) title += text;
    },
    onclosetag() {
      if (title !== null) keep('title', title);
      title = null;
    },
  });
  // The parser reports no stray end tags, so they are counted here.
  parser.end(
    decodePage(bytes, contentType)
      .split('</', 4 * maxTags)
      .join('</'),
  );
  const first = (...keys: readonly string[]): string => keys.map((key) => found.get(key)).find(Boolean) ?? '';
  return {
    title: shortLine(first('og:title', 'twitter:title', 'title'), 200),
    description: shortLine(first('og:description', 'twitter:description', 'description'), 400),
    site: shortLine(first('og:site_name'), 100),
    image: first('og:image', 'twitter:image').trim(),
  };
}

const byteOrderMarks = Object.entries({ efbbbf: 'utf-8', fffe: 'utf-16le', feff: 'utf-16be' });

/** In the order of the HTML standard: byte order mark, header, `meta`. Tolerates wrong bytes, as browsers do. */
function decodePage(bytes: Buffer, contentType: string): string {
  const declared =
    byteOrderMarks.find(([mark]) => bytes.toString('hex', 0, 3).startsWith(mark))?.[1] ??
    charsetOf(contentType) ??
    /<meta[^<>]+charset\s*=\s*["']?([\w-]+)/i.exec(bytes.toString('latin1', 0, 4_096))?.[1];
  try {
    return new TextDecoder(declared, { fatal: declared === undefined }).decode(bytes, { stream: true });
  } catch {
    // Undeclared and not UTF-8, or an unknown name.
    return declared === undefined ? new TextDecoder(westernEncoding).decode(bytes) : bytes.toString();
  }
}
