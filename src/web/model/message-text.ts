/**
 * Splits text into links, mentions, code and the rest. Each part becomes a text node. Runs in linear time.
 */
import {
  everyone,
  findMentions,
  likelyName,
  mayMention,
  mentionSign,
  mentionWord,
  normalizeName,
} from '../../protocol/mentions.ts';

export type TextPart =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'link'; readonly text: string; readonly address: string }
  /** `name`: normalized by `normalizeName`. */
  | { readonly kind: 'mention'; readonly text: string; readonly name: string }
  | { readonly kind: 'code'; readonly text: string };

/** Code block, inline code, URL, mention: the first match wins. */
const pattern = new RegExp(
  [
    /```(?:[^\S\n]*\n)?([\s\S]+?)\n?```/.source,
    /`([^`\n]+)`/.source,
    /(https?:\/\/[^\s<>"'`]+)/.source,
    mentionSign + mentionWord,
  ].join('|'),
  'gu',
);

/** `me`: the reader, whose name is found even if text follows it without a space. */
export function parseText(text: string, me = ''): readonly TextPart[] {
  const parts: TextPart[] = [];
  let at = 0;
  const plain = (end: number): void => {
    if (end > at) parts.push({ kind: 'text', text: visible(text.slice(at, end)) });
  };
  for (const match of text.matchAll(pattern)) {
    const [whole, block, code, link] = match;
    const source = block ?? code;
    const part = source === undefined ? null : codeOf(source);
    const end = match.index + whole.length;
    const found = part ?? (link !== undefined ? linkOf(link) : mentionOf(whole, me));
    if (found === null) continue;
    plain(match.index);
    parts.push(found);
    at = part === null ? match.index + found.text.length : end;
  }
  plain(text.length);
  return parts;
}

export function codeOf(text: string): TextPart {
  return { kind: 'code', text: visible(text) };
}

/** `found`: an `@` and the word after it. Null: too short for a name. */
function mentionOf(found: string, me: string): TextPart | null {
  const name = likelyName(found.slice(1), [me, everyone]);
  if (name.length < 2) return null;
  return { kind: 'mention', text: found.charAt(0) + name, name: normalizeName(name) };
}

/** Excludes punctuation at the end. Null: not a valid URL. */
function linkOf(found: string): TextPart | null {
  let text = found;
  for (;;) {
    const shorter = text.replace(/[.,;:!?…]+$/, '');
    const isOpen = shorter.endsWith(')') && !shorter.includes('(');
    const next = isOpen ? shorter.slice(0, -1) : shorter;
    if (next === text) break;
    text = next;
  }
  const address = webAddress(text);
  return address === null ? null : { kind: 'link', text, address };
}

/** Null: no address of a page, or one whose user name could hide its host. */
export function webAddress(text: string): string | null {
  const address = URL.parse(text);
  if (address === null || !/^https?:$/.test(address.protocol) || address.username !== '') return null;
  return address.href;
}

/** Shows control characters as escapes, such as those of terminal sequences. */
function visible(text: string): string {
  return text.replace(/\p{Cc}/gu, (control) => {
    if (control === '\n' || control === '\t') return control;
    return `\\x${control.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}

/** Whether the text mentions the user or everyone. */
export function mentionsUser(text: string, me: string): boolean {
  if (!mayMention(text)) return false;
  const wanted = normalizeName(me);
  return findMentions(text).some(
    ({ names, isEveryone }) => isEveryone || names.map(normalizeName).includes(wanted),
  );
}
