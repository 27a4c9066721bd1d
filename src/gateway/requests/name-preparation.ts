/**
 * Converts typed names to their stored form. ASCII names stay as they are. Others are prepared by RFC 8265 (UsernameCaseMapped): width
 * mapping, lower case, NFC; allowed are letters and digits of one script.
 */
import { isName, isPreparedName } from '../../chat/names/names.ts';

export type NameRule = 'ascii' | 'unicode';

/** Scripts of names. Where a pattern names several, they may be mixed. */
const scripts: readonly RegExp[] = [
  /^[\p{Script=Latin}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Greek}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Cyrillic}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Armenian}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Georgian}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Hebrew}\p{M}]+[0-9]*$/u,
  /^[\p{Script=Arabic}\p{M}]+$/u,
  /^[\p{Script=Devanagari}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Thai}\p{Nd}\p{M}]+$/u,
  /^[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\u30fc\p{Nd}]+$/u,
  /^[\p{Script=Han}\p{Script=Hangul}\p{Nd}]+$/u,
];

/** The form for lookups; the name need not be valid. */
export function preparedName(text: string): string {
  if (isAscii(text)) return text;
  const widthMapped = text.replace(/[\uff00-\uffef]/g, (char) => char.normalize('NFKC'));
  return isAscii(widthMapped) ? widthMapped : widthMapped.toLowerCase().normalize('NFC');
}

const nameKeys = ['user', 'to', 'with'] as const;

/** The request with its names in the form for lookups. */
export function withPreparedNames<Asked extends object>(request: Asked): Asked {
  const { user, to, with: other }: Partial<Record<(typeof nameKeys)[number], unknown>> = request;
  if (!needsPreparing(user) && !needsPreparing(to) && !needsPreparing(other)) return request;
  let prepared = request;
  for (const key of nameKeys) {
    const typed: unknown = Reflect.get(request, key);
    const name = typeof typed === 'string' ? preparedName(typed) : typed;
    if (name !== typed) prepared = { ...prepared, [key]: name };
  }
  return prepared;
}

/** Whether a prepared name may be registered, regardless of existing names. */
export function isAllowedName(name: string, rule: NameRule): boolean {
  if (isName(name)) return true;
  if (rule === 'ascii' || !isPreparedName(name)) return false;
  // Characters with a compatibility equivalent are disallowed (HasCompat, RFC 8264).
  if (name.normalize('NFKC') !== name || /^\p{M}/u.test(name)) return false;
  const letters = name.replace(/[._-]/g, '');
  return scripts.some((script) => script.test(letters));
}

function needsPreparing(value: unknown): boolean {
  return typeof value === 'string' && !isAscii(value);
}

function isAscii(text: string): boolean {
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) > 127) return false;
  return true;
}
