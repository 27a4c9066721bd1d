/** The part of a found message that shows why it was found. */

export interface ExcerptPart {
  readonly text: string;
  readonly isHit: boolean;
}

/** Text before the first hit. */
const leadChars = 60;

/** Without a hit, such as for `uber` in "über", the beginning of the text. */
export function excerptOf(text: string, query: string, maxChars: number): readonly ExcerptPart[] {
  const first = text.search(patternOf(query));
  const from = first > 2 * leadChars ? text.indexOf(' ', first - leadChars) + 1 : 0;
  const start = from > 0 && from <= first ? from : 0;
  const shown = text.slice(start, start + maxChars);
  return [...(start > 0 ? [{ text: '… ', isHit: false }] : []), ...markHits(shown, query)];
}

export function markHits(shown: string, query: string): readonly ExcerptPart[] {
  const parts: ExcerptPart[] = [];
  let at = 0;
  for (const { index, 0: hit } of shown.matchAll(patternOf(query))) {
    if (index > at) parts.push({ text: shown.slice(at, index), isHit: false });
    parts.push({ text: hit, isHit: true });
    at = index + hit.length;
  }
  if (at < shown.length) parts.push({ text: shown.slice(at), isHit: false });
  return parts;
}

function patternOf(query: string): RegExp {
  const terms = query.split(/[^\p{L}\p{M}\p{N}]+/u).filter((term) => term !== '');
  return terms.length === 0 ? /(?!)/g : new RegExp(terms.join('|'), 'giu');
}
