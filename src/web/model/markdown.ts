/**
 * Reads a message as Markdown, as people know it from GitHub. The result is what the page can show, so nothing else can get in: HTML stays text,
 * and images become links, since loading them would tell another server who reads.
 */
import { Marked, type Token, type Tokens } from 'marked';
import { codeOf, parseText, type TextPart, webAddress } from './message-text.ts';

export type Inline =
  TextPart | { readonly kind: 'strong' | 'emphasis' | 'struck'; readonly parts: readonly Inline[] };

export interface ListItem {
  /** Null: no task. */
  readonly isDone: boolean | null;
  readonly blocks: readonly Block[];
}

export type Block =
  | { readonly kind: 'paragraph' | 'heading'; readonly parts: readonly Inline[] }
  | { readonly kind: 'quote'; readonly blocks: readonly Block[] }
  /** `first`: its number; null without numbers. */
  | { readonly kind: 'list'; readonly first: number | null; readonly items: readonly ListItem[] }
  | { readonly kind: 'code'; readonly text: string; readonly language: string }
  /** The first row is the head. */
  | { readonly kind: 'table'; readonly rows: readonly (readonly (readonly Inline[])[])[] }
  | { readonly kind: 'rule' };

const off = (): undefined => undefined;
/** Off is what surprises in a chat: indented text as code, underlined text as a heading, and texts that vanish as definitions. */
const markdown = new Marked({
  gfm: true,
  // `parseText` finds addresses.
  tokenizer: { html: off, tag: off, code: off, lheading: off, def: off, url: off },
});

/** Most messages are one line without any of these, and need no parser. */
const mayHaveMarkup = /[*_~`[<\\\n\r]|^\s*(?:[-+>#]|\d+[.)](?!\S))/;

/** Deeper levels stay as they were written. */
const deepest = 8;

/** `me`: the reader, for `parseText`. */
export function parseMarkdown(text: string, me = ''): readonly Block[] {
  const tokens = mayHaveMarkup.test(text) ? tokensOf(text) : [];
  // Markdown drops spaces and empty lines, with which people align text.
  if (tokens.every(isPlain)) return [{ kind: 'paragraph', parts: parseText(text, me) }];
  return blocksOf(tokens, me, 0);
}

/** The text without its markup, for places with a single line. */
export function plainText(text: string): string {
  return textIn(parseMarkdown(text));
}

/** The text with its emphasis, for a single line. */
export function parseLine(text: string): readonly Inline[] {
  return parseMarkdown(text).flatMap((block): readonly Inline[] => [
    ...('parts' in block
      ? block.parts
      : [{ kind: block.kind === 'code' ? 'code' : 'text', text: textOf(block) } as const]),
    { kind: 'text', text: ' ' },
  ]);
}

/** The address to show a preview of: the first link in a paragraph. */
export function firstLinkIn(text: string): string | null {
  const leaves = (part: Inline): readonly TextPart[] =>
    'parts' in part ? part.parts.flatMap(leaves) : [part];
  return (
    parseLine(text)
      .flatMap(leaves)
      .find((part) => part.kind === 'link')?.address ?? null
  );
}

function tokensOf(text: string): readonly Token[] {
  try {
    return markdown.lexer(text);
  } catch {
    // Thousands of nested levels exhaust the stack.
    return [];
  }
}

/** Nothing but text in paragraphs. */
function isPlain(token: Token): boolean {
  return (
    token.type === 'space' ||
    (token.type === 'paragraph' && childrenOf(token).every(({ type }) => type === 'text'))
  );
}

function childrenOf(token: Token): readonly Token[] {
  return ('tokens' in token ? token.tokens : undefined) ?? [];
}

function blocksOf(tokens: readonly Token[], me: string, depth: number): readonly Block[] {
  return tokens
    .filter(({ type }) => type !== 'space' && type !== 'checkbox')
    .map((token) => blockOf(token, me, depth));
}

function blockOf(token: Token, me: string, depth: number): Block {
  const inside = depth + 1;
  if (depth < deepest) {
    switch (token.type) {
      case 'heading':
        return { kind: 'heading', parts: inlinesOf(childrenOf(token), me, inside) };
      case 'blockquote':
        return { kind: 'quote', blocks: blocksOf(childrenOf(token), me, inside) };
      case 'list':
        return listOf(token as Tokens.List, me, inside);
      case 'code':
        return { kind: 'code', text: codeOf(token.text).text, language: token.lang ?? '' };
      case 'table': {
        const { header, rows } = token as Tokens.Table;
        const cells = [header, ...rows].map((row) => row.map((cell) => inlinesOf(cell.tokens, me, inside)));
        return { kind: 'table', rows: cells };
      }
      case 'hr':
        return { kind: 'rule' };
      case 'paragraph':
      case 'text':
        return { kind: 'paragraph', parts: inlinesOf([token], me, inside) };
    }
  }
  return { kind: 'paragraph', parts: parseText(token.raw, me) };
}

function listOf({ ordered, start, items }: Tokens.List, me: string, depth: number): Block {
  return {
    kind: 'list',
    first: ordered ? Number(start) : null,
    items: items.map(({ task, checked, tokens }) => ({
      isDone: task ? checked === true : null,
      blocks: blocksOf(tokens, me, depth),
    })),
  };
}

function inlinesOf(tokens: readonly Token[], me: string, depth: number): readonly Inline[] {
  return tokens.flatMap((token) => inlineOf(token, me, depth));
}

function inlineOf(token: Token, me: string, depth: number): readonly Inline[] {
  const children = childrenOf(token);
  if (depth < 2 * deepest) {
    switch (token.type) {
      case 'paragraph':
      case 'text':
        return children.length === 0 ? parseText(token.text, me) : inlinesOf(children, me, depth);
      case 'strong':
        return [{ kind: 'strong', parts: inlinesOf(children, me, depth + 1) }];
      case 'em':
        return [{ kind: 'emphasis', parts: inlinesOf(children, me, depth + 1) }];
      case 'del':
        return [{ kind: 'struck', parts: inlinesOf(children, me, depth + 1) }];
      case 'codespan':
        return [codeOf(token.text)];
      case 'escape':
        return [{ kind: 'text', text: token.text }];
      case 'br':
        return [{ kind: 'text', text: '\n' }];
      case 'link':
      case 'image':
        return [linkOf({ ...(token as Tokens.Link), text: inlineText(inlinesOf(children, me, depth + 1)) })];
    }
  }
  return parseText(token.raw, me);
}

/** Stays as written if it leads elsewhere than its text says. */
function linkOf({ href, text, raw }: Pick<Tokens.Link, 'href' | 'text' | 'raw'>): TextPart {
  const address = webAddress(href);
  const shown = text.trim() || href;
  const claimed = /^(?:https?:|www\.)/i.test(shown)
    ? webAddress(shown.replace(/^www\./i, 'https://www.'))
    : address;
  if (address === null || claimed === null || new URL(claimed).host !== new URL(address).host) {
    return { kind: 'text', text: raw };
  }
  return { kind: 'link', text: shown, address };
}

function textIn(blocks: readonly Block[]): string {
  return blocks.map(textOf).join('\n');
}

function textOf(block: Block): string {
  switch (block.kind) {
    case 'paragraph':
    case 'heading':
      return inlineText(block.parts);
    case 'quote':
      return textIn(block.blocks);
    case 'list':
      return block.items
        .map(({ blocks }, at) => `${block.first === null ? '•' : `${block.first + at}.`} ${textIn(blocks)}`)
        .join('\n');
    case 'code':
      return block.text;
    case 'table':
      return block.rows.map((row) => row.map(inlineText).join(' · ')).join('\n');
    case 'rule':
      return '—';
  }
}

function inlineText(parts: readonly Inline[]): string {
  return parts.map((part) => ('parts' in part ? inlineText(part.parts) : part.text)).join('');
}
