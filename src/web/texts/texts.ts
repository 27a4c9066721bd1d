/** The languages of the page. */

import { type ErrorCode, errorTable } from '../../base/errors.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { LanguageChoice } from '../model/app-state.ts';
import { de } from './de.ts';
import { type Catalogue, en } from './en.ts';

export type { Catalogue } from './en.ts';

export const catalogues = { en, de } as const;

/** `preferred`: the languages of the browser, the preferred one first. */
export function selectLanguage(choice: LanguageChoice, preferred: readonly string[]): 'en' | 'de' {
  if (choice !== 'system') return choice;
  for (const language of preferred) {
    const [code = ''] = language.toLowerCase().split('-');
    if (code === 'de' || code === 'en') return code;
  }
  return 'en';
}

/** The translated text, or the node's own, which may be more specific. */
export function errorText(
  texts: Catalogue,
  code: ErrorCode,
  nodeText: string = errorTable[code].text,
): string {
  // From a node of the previous version.
  if (code === 'BAD_REQUEST' && /^Unknown (op|key)\b/.test(nodeText))
    return errorText(texts, 'UPGRADE_PENDING');
  return texts.errors[code] ?? nodeText;
}

/** Null for a receipt. */
export function failureText(texts: Catalogue, reply: Reply): string | null {
  if (reply.kind === 'receipt') return null;
  return reply.kind === 'unknown' ? texts.login.unknown : errorText(texts, reply.code, reply.text);
}
