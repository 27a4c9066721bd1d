/** Builds query expressions for SQLite's FTS5 (sqlite.org/fts5.html, section 3). */
import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { IndexQuestion } from './ports.ts';
import { scopesOf } from './scopes.ts';
import type { UnwantedWord, Word } from './words.ts';

/** Without the scopes of the readers. Empty if any message matches; null if there is nothing to search for. */
export function matchOf({
  words: { wanted, unwanted, exact },
  scopes,
  also,
  period,
  conversation = null,
}: Pick<IndexQuestion, 'words' | 'scopes' | 'also' | 'period'> &
  Partial<Pick<IndexQuestion, 'conversation'>>): string | null {
  const hasFilter = also.length > 0 || period !== undefined || conversation !== null;
  if (scopes.length === 0 || (wanted.length === 0 && !hasFilter)) return null;
  const found = unwanted.reduce((match, word) => `(${match} NOT ${excluded(word)})`, all(wanted.map(inText)));
  const inWords = exact === null ? found : `(${found} OR ${inText(exact)})`;
  return all([inWords, ...also.map((scope) => inScope([scope]))]);
}

/** Restricts a result of `matchOf` to messages with one of the scopes. */
export function matchInScopes(match: string, scopes: readonly string[]): string {
  return all([match, inScope(scopes)]);
}

/** Matches all messages of the conversation; for one with oneself, also the account's other direct messages. */
export function matchOfConversation(conversation: ConversationId): string {
  return all(scopesOf(conversation).map((scope) => inScope([scope])));
}

function excluded({ literal, ...word }: UnwantedWord): string {
  return literal === null ? inText(word) : `(${inText(word)} NOT ${inText(literal)})`;
}

function inText({ text, marked, isPrefix }: Word): string {
  const last = marked.length - 1;
  const phrases = marked.map((token, at) => phrase(token, isPrefix && at === last));
  return all(text === '' ? phrases : [phrase(text, isPrefix), ...phrases]);
}

function phrase(text: string, isPrefix: boolean): string {
  return `text : ${quoted(text)}${isPrefix ? ' *' : ''}`;
}

function inScope(scopes: readonly string[]): string {
  return `scope : (${scopes.map(quoted).join(' OR ')})`;
}

function all(parts: readonly string[]): string {
  const given = parts.filter((part) => part !== '');
  return given.length === 0 ? '' : `(${given.join(' AND ')})`;
}

function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}
