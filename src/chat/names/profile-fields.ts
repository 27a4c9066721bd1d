/** Valid e-mail addresses and display names. Uses fixed ranges, since all nodes must agree whatever their Unicode version. */
import { limits } from '../../base/limits.ts';

/** `local@label.label` in ASCII: a subset of RFC 5321. */
export function isEmail(text: string): boolean {
  if (text.length > limits.emailChars) return false;
  const at = text.indexOf('@');
  if (at < 1 || at > localChars || !/^[!-?A-~]+$/.test(text.slice(0, at))) return false;
  const labels = text.slice(at + 1).split('.');
  return labels.length > 1 && labels.every((label) => /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,62})$/.test(label));
}

const localChars = 64;

/** One line without control characters, direction marks or lone surrogates. */
export function isDisplayName(text: string): boolean {
  return (
    text.length > 0 && text.length <= limits.displayNameChars && text.trim() === text && !forbidden.test(text)
  );
}

// Written as escapes, since the characters themselves are invisible.
const forbidden = new RegExp(
  '[\\u0000-\\u001f\\u007f-\\u009f\\u061c\\u200b-\\u200f\\u2028-\\u202e\\u2060-\\u2069\\ufeff]|' +
    '[\\ud800-\\udbff](?![\\udc00-\\udfff])|(?<![\\ud800-\\udbff])[\\udc00-\\udfff]',
);

/** Without control characters and line separators. Joiners are allowed, since emoji need them. */
export function isOneLine(text: string): boolean {
  return !/[\p{Cc}\u2028\u2029]/u.test(text);
}

/** The first bytes of each format, in base64. None of them can hold a script. */
const pictureSignatures = [
  ['image/png', /^iVBORw0KGg/],
  ['image/jpeg', /^\/9j\//],
  ['image/webp', /^UklGR.{6}XRUJQ/],
] as const;

/** The media type of a picture in base64; null if it is none. */
export function pictureType(picture: string): string | null {
  if (picture.length % 4 !== 0 || !/^[A-Za-z0-9+/]+={0,2}$/.test(picture)) return null;
  return pictureSignatures.find(([, signature]) => signature.test(picture))?.[0] ?? null;
}
