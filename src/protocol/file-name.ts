/** Leaves space for a number after the name. */
const nameBytes = 240;
const fallback = 'file';
/** Device names of Windows, with or without an extension. It takes ¹, ² and ³ for digits. */
const reserved = /^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9\xb9\xb2\xb3])(\.|$)/i;

/** Makes the name of a received file safe to show, to put into a header and to save on any platform. Drops the path. Never empty. */
export function safeFileName(given: string): string {
  const base = given.slice(Math.max(given.lastIndexOf('/'), given.lastIndexOf('\\')) + 1);
  const visible = [...base.normalize('NFC')]
    .map((character) => (isUnsafe(character) ? '_' : character))
    .join('');
  // Windows drops dots and spaces at the end, which may lead to an existing name.
  const trimmed = visible.replace(/^[\s\u200c\u200d]+/, '').replace(/[.\s\u200c\u200d]+$/, '');
  const named = reserved.test(trimmed) ? `_${trimmed}` : trimmed;
  return shorten(named) || fallback;
}

/** The n-th name to try: `a.txt`, `a (2).txt`, `a (3).txt` … */
export function numberedName(name: string, attempt: number): string {
  if (attempt <= 1) return name;
  const { stem, extension } = partsOf(name);
  return `${stem} (${attempt})${extension}`;
}

const typePattern = /^[a-z0-9][a-z0-9!#$&^_.+-]{0,62}\/[a-z0-9][a-z0-9!#$&^_.+-]{0,62}$/;
const unknownType = 'application/octet-stream';

/** Without parameters. Unknown types become `application/octet-stream`. */
export function safeMediaType(given: string): string {
  const type = given.toLowerCase();
  return typePattern.test(type) ? type : unknownType;
}

/**
 * Control and format characters, lone surrogates, separators, and characters that file systems reserve. Zero-width joiners are allowed:
 * Persian, Indic scripts and emoji need them.
 */
function isUnsafe(character: string): boolean {
  return /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Zl}\p{Zp}<>:"/\\|?*]/u.test(character);
}

function shorten(name: string): string {
  if (utf8Length(name) <= nameBytes) return name;
  const { stem, extension } = partsOf(name);
  let short = '';
  let left = nameBytes - utf8Length(extension);
  for (const character of stem) {
    left -= utf8Length(character);
    if (left < 0) break;
    short += character;
  }
  return short.replace(/[\s\u200c\u200d]+$/, '') + extension;
}

/** Only a short ending is an extension. */
function partsOf(name: string): { readonly stem: string; readonly extension: string } {
  const dot = name.lastIndexOf('.');
  const isExtension = dot > 0 && name.length - dot <= 17;
  return isExtension
    ? { stem: name.slice(0, dot), extension: name.slice(dot) }
    : { stem: name, extension: '' };
}

function utf8Length(text: string): number {
  return new TextEncoder().encode(text).length;
}
