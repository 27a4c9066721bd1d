/**
 * Measures searches in an index with a given number of messages, in the same process and through the same port as in a node. Word
 * frequencies follow Zipf's law, half of the messages are direct ones; the searching user has many conversations and 50 groups.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { ChildIndex } from '../../../src/search/child-index.ts';
import type { IndexQuestion, SearchDocument } from '../../../src/search/ports.ts';
import { readWords } from '../../../src/search/words.ts';
import { anonymousMemoryOf } from './footprint.ts';

export interface SearchRow {
  readonly question: string;
  readonly hits: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface SearchFigures {
  readonly messages: number;
  /** In transactions of a node's size: the last messages, and the first. */
  readonly indexedPerSecond: number;
  readonly emptyIndexedPerSecond: number;
  /** Of the index's process after the first messages, without mapped files. */
  readonly memoryMib: number;
  readonly rows: readonly SearchRow[];
}

const vocabulary = 30_000;
const wordsPerMessage = 12;
const accounts = 5_000;
const partnersEach = 10;
const groups = 200;
const ownGroups = 50;
const nodeBatch = 256;
const fillBatch = 16_384;
const maxTimedMessages = 50_000;
const asked = 200;
const messageEveryMs = 10_000;

export async function measureSearch(
  messages: number,
  told: (row: SearchRow) => void,
): Promise<SearchFigures> {
  const root = await mkdtemp(join(tmpdir(), 'conclave-bench-search-'));
  const index = new ChildIndex(join(root, 'index.db'), systemClock, silentLogger);
  try {
    await index.readProgress();
    const random = seededRandom(1);
    const timed = Math.min(maxTimedMessages, messages >> 1);
    const emptyIndexedPerSecond = await fill(index, [0, timed], nodeBatch, random);
    const memoryMib = Math.round(await anonymousMemoryOf(index.pid === null ? [] : [index.pid]));
    await fill(index, [timed, messages - timed], fillBatch, random);
    const indexedPerSecond = await fill(index, [messages - timed, messages], nodeBatch, random);
    const rows: SearchRow[] = [];
    for (const [question, typed] of Object.entries(questions)) {
      const row = await ask(index, question, typed, random);
      told(row);
      rows.push(row);
    }
    const period = { sinceMs: 0, untilMs: (messages / 2) * messageEveryMs };
    const dated = await ask(index, 'a word in the older half', commonWord, random, { period });
    told(dated);
    return { messages, indexedPerSecond, emptyIndexedPerSecond, memoryMib, rows: [...rows, dated] };
  } finally {
    await index.stop();
    await rm(root, { recursive: true, force: true });
  }
}

/** Returns the messages a second. */
async function fill(
  index: ChildIndex,
  [after, last]: readonly [number, number],
  batch: number,
  random: Random,
): Promise<number> {
  const startMs = performance.now();
  for (let done = after; done < last; done += batch) {
    const length = Math.min(batch, last - done);
    const documents = Array.from({ length }, (_, at) => documentAt(done + at + 1, random));
    await index.write({ documents, progressById: [], gone: [], removed: [] });
  }
  return Math.round((1_000 * (last - after)) / (performance.now() - startMs));
}

const commonWord = (random: Random): string => `${wordAt(random.below(20))} `;

/** Typical queries. Words with a rank below 100 appear in every few messages. */
const questions: Readonly<Record<string, (random: Random) => string>> = {
  'a common word': commonWord,
  'a rare word': (random) => `${wordAt(5_000 + random.below(20_000))} `,
  'two common words': (random) => `${wordAt(random.below(20))} ${wordAt(random.below(20))} `,
  'a common and a rare word': (random) =>
    `${wordAt(random.below(20))} ${wordAt(5_000 + random.below(20_000))} `,
  'three words': (random) =>
    [0, 0, 0]
      .map(() => wordAt(random.below(1_000)))
      .join(' ')
      .concat(' '),
  'the beginning of a word': (random) => wordAt(100 + random.below(20_000)).slice(0, 4),
  'a common word, while typing': (random) => wordAt(random.below(20)),
  'a phrase': (random) => `"${wordAt(random.below(100))} ${wordAt(random.below(100))}"`,
};

async function ask(
  index: ChildIndex,
  question: string,
  typed: (random: Random) => string,
  random: Random,
  filter: Pick<IndexQuestion, 'period'> = {},
): Promise<SearchRow> {
  const times: number[] = [];
  let hits = 0;
  for (let at = 0; at < asked; at++) {
    const scopes = [`a${random.below(accounts)}`, 'lobby'];
    for (let group = 0; group < ownGroups; group++) scopes.push(`g${random.below(groups)}`);
    const words = readWords(typed(random));
    const startMs = performance.now();
    const found = await index.find({
      words,
      scopes,
      also: [],
      conversation: null,
      before: null,
      limit: 20,
      ...filter,
    });
    times.push(performance.now() - startMs);
    hits += found.length;
  }
  times.sort((a, b) => a - b);
  const at = (share: number): number => times[Math.floor(share * (times.length - 1))] ?? 0;
  return { question, hits: Math.round(hits / asked), p50Ms: at(0.5), p99Ms: at(0.99) };
}

function documentAt(id: number, random: Random): SearchDocument {
  const words = Array.from({ length: wordsPerMessage }, () => wordAt(rank(random)));
  const group = random.below(groups);
  const isDirect = id % 2 === 0;
  const from = random.below(accounts);
  const to = (from + 1 + random.below(partnersEach)) % accounts;
  const scopes = isDirect ? [`a${from}`, `a${to}`] : [`g${group}`];
  const conversation = isDirect ? `d:${from}:${to}` : `g:${group}`;
  return { id, conversation, sequence: id, sentMs: id * messageEveryMs, text: words.join(' '), scopes };
}

function rank(random: Random): number {
  return Math.min(vocabulary - 1, Math.floor(vocabulary ** random.fraction()) - 1);
}

/** Letters only, so that words share prefixes as in a natural language. */
function wordAt(rank: number): string {
  let word = '';
  for (let left = rank + 1; left > 0; left = Math.floor(left / 21))
    word += 'bacdefghiklmnoprstuvz'[left % 21] ?? '';
  return `${word}${word.length < 3 ? 'en' : ''}`;
}
