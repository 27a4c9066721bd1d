import { constants, gunzipSync } from 'node:zlib';
import { KIB, MIB } from '../../base/limits.ts';
import { shortLine } from '../../base/shorten.ts';
import { zlibAtOnce } from '../../base/zlib-at-once.ts';
import type { Preview } from '../../protocol/operations/outbound.ts';
import type { OutboundCaller, OutboundContent } from '../http/outbound-caller.ts';
import type { HookAddressRules } from '../requests/hook-address.ts';

export type PagePreview = Omit<Preview, 'url'>;

/** Some pages have half a megabyte of scripts before their title. */
const pageBytes = MIB;
const imageBytes = 512 * KIB;
const maxRedirects = 5;
const headers = {
  'user-agent': 'Mozilla/5.0 (compatible; conclave-preview-bot/1)',
  accept: 'text/html, image/*',
  'accept-encoding': 'identity',
};

/** By their first bytes, in hex. SVG is missing, since it can hold scripts. */
const imageTypes = Object.entries({
  'image/png': /^89504e47/,
  'image/jpeg': /^ffd8ff/,
  'image/gif': /^47494638/,
  'image/webp': /^52494646.{8}57454250/,
});

/** Fetches a page and its picture. The caller checks the address of each request, also after a redirect. */
export class PreviewFetcher {
  readonly #caller: OutboundCaller;
  readonly #rules: HookAddressRules;

  constructor(caller: OutboundCaller, rules: HookAddressRules) {
    this.#caller = caller;
    this.#rules = rules;
  }

  /** Null if the page cannot be fetched or has no title. */
  async fetch(url: string, signal: AbortSignal): Promise<PagePreview | null> {
    const page = await this.#get(url, url, pageBytes, signal);
    if (page === null) return null;
    const itself = imageOf(page);
    if (itself !== null)
      return { title: shortLine(page.url.pathname.split('/').at(-1) || page.url.host, 200), image: itself };
    const type = page.headers['content-type'] ?? 'text/html';
    if (!/html/i.test(type)) return null;
    // Loaded when first needed: most nodes have previews off.
    const { readPageHead } = await import('./page-head.ts');
    const { title, description, site, image: source } = readPageHead(decompressed(page), type);
    if (title === '') return null;
    const image = source === '' ? null : imageOf(await this.#get(source, page.url.href, imageBytes, signal));
    return { title, ...(description && { description }), ...(site && { site }), ...(image && { image }) };
  }

  async #get(
    reference: string,
    base: string,
    keepBytes: number,
    signal: AbortSignal,
    redirects = 0,
  ): Promise<(OutboundContent & { readonly url: URL }) | null> {
    if (redirects > maxRedirects || signal.aborted || !URL.canParse(reference, base)) return null;
    const url = new URL(reference, base);
    // Old links say `http` for pages that have TLS by now.
    if (url.protocol === 'http:' && !this.#rules.allowPrivate) url.protocol = 'https:';
    const answer = await this.#caller.call({ url: url.href, headers, keepBytes }, signal);
    if (answer.kind === 'failed' || answer.content === undefined) return null;
    const { status, content } = answer;
    if (status === 200) return { ...content, url };
    const { location } = content.headers;
    const isRedirect = status >= 300 && status < 400 && location !== undefined;
    return isRedirect ? this.#get(location, url.href, keepBytes, signal, redirects + 1) : null;
  }
}

function imageOf(content: OutboundContent | null): NonNullable<Preview['image']> | null {
  if (content === null || !content.isComplete || content.body.length > imageBytes) return null;
  const [type] = imageTypes.find(([, start]) => start.test(content.body.toString('hex', 0, 12))) ?? [];
  return type === undefined ? null : { type, data: content.body.toString('base64') };
}

/** Object stores send a page as it was uploaded, whatever the request accepts. */
function decompressed({ headers, body }: OutboundContent): Buffer {
  if (headers['content-encoding'] !== 'gzip') return body;
  try {
    return zlibAtOnce(gunzipSync, body.subarray(0, 64 * KIB), {
      finishFlush: constants.Z_SYNC_FLUSH,
      maxOutputLength: 2 * pageBytes,
    });
  } catch {
    // Damaged or too large: a page without a title.
    return Buffer.alloc(0);
  }
}
