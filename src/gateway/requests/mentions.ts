/** Finds whom a text mentions: `@name` and `@all` outside code, and `name:` or `name,` at its start, as on IRC. */
import { limits } from '../../base/limits.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { preparedName } from './name-preparation.ts';

const code = /```[\s\S]*?(?:```|$)|`[^`\n]+`/g;
const word = String.raw`([\p{L}\p{M}\p{N}._-]{1,${limits.nameMaxChars + 1}})`;
/** After a Latin letter or a digit, `@` belongs to an e-mail address. The escapes are its full-width and small forms. */
const mention = new RegExp(
  String.raw`(?<![\p{Script=Latin}\p{N}/@])[@\uff20\ufe6b]${word}|^${word}[:,]\s`,
  'gu',
);
/** What may follow a name: punctuation, or a script that is written without spaces. */
const nameEnd =
  /^[._-]*(?:$|[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}])/u;
const mostMentions = 200;

export interface Mentions {
  readonly accounts: readonly AccountId[];
  readonly all: boolean;
}

/** A quick test before `mentionsIn`. */
export function mayMention(text: string): boolean {
  return /[@\uff20\ufe6b]|^\S+[:,]/.test(text);
}

export function mentionsIn(view: Pick<ChatView, 'accountByName'>, text: string): Mentions {
  const accounts = new Set<AccountId>();
  let all = false;
  for (const [, marked, leading] of [...text.replace(code, ' ').matchAll(mention)].slice(0, mostMentions)) {
    const names = namesIn(preparedName(marked ?? leading ?? ''));
    const [account] = names.flatMap((name) => view.accountByName(name) ?? []);
    if (account !== undefined) accounts.add(account.id);
    all ||= marked !== undefined && names.some((name) => name.toLowerCase() === 'all');
  }
  return { accounts: [...accounts], all };
}

/** The names that a word can begin with, longest first. */
function namesIn(letters: string): readonly string[] {
  const ends = Array.from({ length: letters.length }, (_, at) => letters.length - at);
  return ends.filter((end) => nameEnd.test(letters.slice(end))).map((end) => letters.slice(0, end));
}
