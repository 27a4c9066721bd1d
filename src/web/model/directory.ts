/** The people of the chat, and how to find them by any of their names. */
import { limits } from '../../base/limits.ts';
import { foldText, wordsOf } from '../../base/name-match.ts';
import type { PersonEntry } from '../../protocol/requests.ts';

/** By user name in lower case. */
export type Directory = ReadonlyMap<string, PersonEntry>;

/** Returns `known` itself if nothing differs: a new directory renders the whole page again. */
export function withPeople(known: Directory, people: readonly PersonEntry[]): Directory {
  const changed = people
    .map((person) => [person.name.toLowerCase(), person] as const)
    .filter(([name, person]) => JSON.stringify(known.get(name)) !== JSON.stringify(person));
  return changed.length === 0 ? known : new Map([...known, ...changed]);
}

export function withoutPeople(known: Directory, names: readonly string[]): Directory {
  const removed = new Set(names.map((name) => name.toLowerCase()).filter((name) => known.has(name)));
  return removed.size === 0 ? known : new Map([...known].filter(([name]) => !removed.has(name)));
}

export function personOf(directory: Directory, name: string): PersonEntry {
  return directory.get(name.toLowerCase()) ?? { name };
}

/** The user name if the directory has no other. */
export function displayNameOf(directory: Directory, name: string): string {
  return personOf(directory, name).displayName ?? name;
}

/** People with a name or a word in it that begins with `text`: the exact user name first, then those in `preferred`. */
export function matchPeople(
  directory: Directory,
  text: string,
  preferred: ReadonlySet<string>,
): readonly PersonEntry[] {
  const typed = text.replace(/^@/, '').toLowerCase();
  const wanted = wordsOf(typed);
  const rank = ({ name }: PersonEntry): number =>
    name.toLowerCase() === typed ? 2 : Number(preferred.has(name));
  return [...directory.values()]
    .filter(({ name, displayName = '' }) => wordsOf(`${name} ${displayName}`).includes(wanted))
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
