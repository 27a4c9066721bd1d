/** The people of the chat, and how to find them by any of their names. */
import { limits } from '../../base/limits.ts';
import type { PersonEntry } from '../../protocol/requests.ts';

/** By user name in lower case. */
export type Directory = ReadonlyMap<string, PersonEntry>;

export function withPeople(known: Directory, people: readonly PersonEntry[]): Directory {
  return new Map([...known, ...people.map((person) => [person.name.toLowerCase(), person] as const)]);
}

export function personOf(directory: Directory, name: string): PersonEntry {
  return directory.get(name.toLowerCase()) ?? { name };
}

/** Ignores case and accents, so that `zoe` finds "Zoë". */
export function foldText(text: string): string {
  return text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
}

/** People with a name or a word in it that begins with `text`: the exact user name first, then those in `preferred`. */
export function matchPeople(
  directory: Directory,
  text: string,
  preferred: ReadonlySet<string>,
): readonly PersonEntry[] {
  const words = (names: string): string => ` ${foldText(names).replace(/[._-]/g, ' ')}`;
  const typed = text.replace(/^@/, '').toLowerCase();
  const wanted = words(typed);
  const rank = ({ name }: PersonEntry): number =>
    name.toLowerCase() === typed ? 2 : Number(preferred.has(name));
  return [...directory.values()]
    .filter(({ name, displayName = '' }) => words(`${name} ${displayName}`).includes(wanted))
    .sort((a, b) => rank(b) - rank(a));
}

/** Letters that are not spelt by dropping an accent. */
const spellings: Readonly<Record<string, string>> = {
  ä: 'ae',
  ö: 'oe',
  ü: 'ue',
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
  ı: 'i',
};

/** "Zoë Müller" becomes `zoe.mueller`. Empty for a name without Latin letters. */
export function proposeUserName(fullName: string): string {
  const spelt = [...fullName.normalize('NFC').toLowerCase()]
    .map((letter) => spellings[letter] ?? letter)
    .join('');
  const words =
    foldText(spelt)
      .replace(/['’]/g, '')
      .match(/[a-z0-9]+(?:[-_][a-z0-9]+)*/g) ?? [];
  return words
    .join('.')
    .slice(0, limits.nameMaxChars)
    .replace(/[._-]$/, '');
}

/** In a large team the page follows the presence of its user's contacts only: others may be online without being shown so. */
export function isLargeTeam(people: Directory): boolean {
  return people.size > 1_000;
}
