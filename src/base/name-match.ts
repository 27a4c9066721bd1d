/** Finds people by any of their names. Nodes and pages must agree on what matches. */

/** Ignores case and accents, so that `zoe` finds "Zoë". */
export function foldText(text: string): string {
  return text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
}

/** Each word follows a space, so `wordsOf(names).includes(wordsOf(typed))` matches at the beginning of a word only. */
export function wordsOf(text: string): string {
  return foldText(` ${text}`).replace(/[._-]/g, ' ');
}
