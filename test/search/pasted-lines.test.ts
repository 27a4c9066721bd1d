/** A line copied from a message and pasted as a query finds the message. For more seeds, set `SEARCH_SEEDS=500 SEARCH_FIRST=1`. */
import t from 'tap';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import type { IndexFile } from '../../src/search/index-file.ts';
import { document, openIndex, question, temporaryPath } from './support/index.ts';

const seeds = Number(process.env.SEARCH_SEEDS ?? 4);
const first = Number(process.env.SEARCH_FIRST ?? 1);
const messages = 100;
if (process.env.SEARCH_SEEDS !== undefined) t.setTimeout(0);

const pieces: readonly string[] = [
  ...[
    'rm',
    'build',
    'C',
    'Straße',
    'İstanbul',
    'ΛΌΓΟΣ',
    'œuvre',
    'e\u0301te\u0301',
    'naïve',
    'ﬁle',
    'x',
    '42',
  ],
  ...[
    '서울에서',
    '東京都',
    'コーヒー',
    'ภาษา',
    'हिन्दी',
    'שלום',
    'می\u200cخواهم',
    '👍🏽',
    '👩‍💻',
    '❤️',
    '1️⃣',
    '½',
    '™',
  ],
  ...[
    '-',
    '--',
    '+',
    '++',
    '#',
    '@',
    '.',
    ',',
    ':',
    ';',
    '!',
    '?',
    '…',
    '/',
    '\\',
    '_',
    '~',
    '*',
    '`',
    '|',
    '&',
  ],
  ...[
    '"',
    "'",
    '“',
    '(',
    ')',
    '[',
    '{',
    '<',
    '=',
    '>',
    '$',
    '%',
    '^',
    '\u00ad',
    '\u0007',
    '\t',
    ' OR ',
    ' NOT ',
  ],
  ...[' ', ' ', ' ', ' ', ' ', ' -', ' "', ' -"', '" ', '\n', '\r\n'],
];

function messageOf(random: Random): string {
  const length = 1 + random.below(random.below(10) === 0 ? 150 : 14);
  return Array.from({ length }, () => pieces[random.below(pieces.length)] ?? '').join('');
}

/** Lines of the message that do not find it as a query. */
function findMissedLines(index: IndexFile, id: number, text: string): readonly string[] {
  // Lines without visible characters cannot be searched for.
  const lines = text.split(/\r?\n/).filter((line) => /[^\s\p{C}\p{DI}]/u.test(line));
  // Browsers may trim the query.
  return lines
    .flatMap((line) => [line, line.trim()])
    .filter(
      (typed) => !index.find(question(typed, ['lobby'], { limit: messages })).some((hit) => hit.id === id),
    );
}

t.test('search: each line of a message finds the message when used as a query', async (t) => {
  for (let seed = first; seed < first + seeds; seed++) {
    const random = seededRandom(seed);
    const index = openIndex(temporaryPath(t));
    const documents = Array.from({ length: messages }, (_, at) =>
      document(at + 1, messageOf(random), ['lobby']),
    );
    index.write({ documents, progressById: [], gone: [], removed: [] });
    const missed = documents.flatMap(({ id, text }) => findMissedLines(index, id, text));
    t.same(missed, [], `seed ${seed}`);
    index.close();
  }
});
