import { readFileSync, statSync, writeFileSync } from 'node:fs';
import earlierSqlite from 'node-sqlite3-wasm';
import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { SqliteFile } from '../../src/base/sqlite-file.ts';
import { IndexFile } from '../../src/search/index-file.ts';
import { scopesOf } from '../../src/search/scopes.ts';
import { document, openIndex, question, temporaryPath } from './support/index.ts';

const none = { documents: [], progressById: [], gone: [], removed: [] } as const;

t.test('index: finds words, phrases, prefixes and exclusions, ignoring case and accents', async (t) => {
  const index = openIndex(temporaryPath(t));
  const texts = [
    'The quick brown fox',
    'A brown, quick bear: Zürich',
    'quicksand',
    '東京都に行く',
    'foo-bar 😀',
    'nul\0and more',
  ];
  index.write({ ...none, documents: texts.map((text, at) => document(at + 1, text, ['lobby'])) });
  const find = (typed: string): readonly number[] =>
    index.find(question(typed, ['lobby'])).map(({ id }) => id);
  t.same(find('quick brown '), [2, 1], 'the newest first');
  t.same(find('"quick brown"'), [1]);
  t.same(find('quick'), [3, 2, 1], 'the last word is a prefix');
  t.same(find('quick -fox'), [2]);
  t.same(find('ZURICH '), [2]);
  t.same(find('京都'), [4], 'part of a text without spaces');
  t.same(find('bar '), [5]);
  t.same(find('😀'), [5]);
  t.same(find('more '), [6], 'a NUL character does not end a text');
  t.same(find('nul\0and '), [6], 'a NUL character does not end a query');
  t.same(find('missing'), []);
  t.same(find('quick" OR text : "fox'), [], 'operators are not interpreted');
  index.close();
});

t.test('index: matches symbols that belong to a word and ignores punctuation', async (t) => {
  const index = openIndex(temporaryPath(t));
  const texts = [
    'please run rm -rf build',
    'git push --force now',
    'may the force be with you, now',
    'JAVA_OPTS=-Xmx4g',
    'C++ or C#, see db.json',
    'a can of coke, see',
    'a blue t-shirt',
    'blue shirt',
    'see pull#42 and bar.ts:42',
    '서울에서 만나요, Straße 5',
    ':)',
    'great👍🏽',
    'docker start -v /a:/b -it ubuntu',
    'start it in docker',
  ];
  index.write({ ...none, documents: texts.map((text, at) => document(at + 1, text, ['lobby'])) });
  const find = (typed: string): readonly (string | undefined)[] =>
    index.find(question(typed, ['lobby'])).map(({ id }) => texts[id - 1]);
  const found: Readonly<Record<string, readonly number[]>> = {
    'rm -rf build': [1],
    'rm -rf': [1],
    '-rf': [1],
    'please -build': [],
    'please -rf build': [1],
    'docker start -it ': [13],
    'docker -it -v ': [13],
    'docker start -ubuntu ': [14],
    'run -"rf build"': [],
    '--force': [2],
    'push --force now': [2],
    force: [3, 2],
    '-Xmx4g': [4],
    'C++': [5],
    'C#': [5],
    'db.json': [5],
    'C#, see': [5],
    'see,': [9, 6, 5],
    'blue -shirt': [],
    'blue -coat': [8, 7],
    '#42': [9],
    '+blue +coat': [],
    '+blue +shirt': [8, 7],
    'bar.ts:42': [9],
    서울: [10],
    '만나 서울': [10],
    'strasse ': [10],
    ':)': [11],
    'great 👍': [12],
  };
  for (const [typed, ids] of Object.entries(found)) {
    t.same(
      find(typed),
      ids.map((id) => texts[id - 1]),
      typed,
    );
  }
  index.close();
});

t.test('index: a result matches at least one of the scopes and all of the additional ones', async (t) => {
  const index = openIndex(temporaryPath(t));
  index.write({
    ...none,
    documents: [
      document(1, 'word', ['a1', 'a2', 'f1'], 'd:1:2'),
      document(2, 'word', ['g7', 'f2'], 'g:7'),
      document(3, 'word', ['a2', 'a3', 'f3'], 'd:2:3'),
    ],
  });
  const find = (scopes: readonly string[], more = {}): readonly number[] =>
    index.find(question('word', scopes, more)).map(({ id }) => id);
  t.same(find(['a2']), [3, 1]);
  t.same(find(['a1', 'g7']), [2, 1]);
  t.same(find(['a4']), []);
  t.same(find([]), []);
  t.same(find(['a2', 'g7'], { also: ['f2'] }), [2]);
  t.same(find(['a2'], { conversation: 'd:1:2' }), [1]);
  t.same(find(['a2'], { before: 3 }), [1]);
  t.same(find(['a2'], { limit: 1 }), [3]);
  t.same(find(Array.from({ length: 2_000 }, (_, at) => `g${at}`)), [2], 'supports 2,000 scopes');
  index.close();
});

t.test(
  'index: stores its progress with the messages and does not find replaced or removed ones',
  async (t) => {
    const path = temporaryPath(t);
    const first = openIndex(path);
    const documents = [document(5, 'old text', ['g1']), document(6, 'word', ['g1'])];
    first.write({ ...none, documents, progressById: [['g:1', { first: 1, sequence: 6, revision: 0 }]] });
    first.write({ ...none, documents: [document(5, 'new text', ['g1'])] });
    first.close();
    const index = openIndex(path);
    const find = (typed: string): number => index.find(question(typed, ['g1'])).length;
    t.same(index.readProgress(), [['g:1', { first: 1, sequence: 6, revision: 0 }]]);
    t.equal(find('old'), 0, 'the previous text of an edited message is not found');
    t.equal(find('new'), 1);
    index.write({ ...none, removed: [5] });
    t.equal(find('new'), 0);
    index.write({ ...none, documents: [document(7, 'later', ['g1'])] });
    index.write({ ...none, progressById: [['g:1', { first: 7, sequence: 7, revision: 0 }]] });
    t.same([find('word'), find('later')], [0, 1], 'messages before the first retained one are removed');
    index.write({ ...none, gone: ['g:1'] });
    t.equal(find('word'), 0);
    t.same(index.readProgress(), []);
    index.close();
  },
);

t.test('index: removing messages of a conversation leaves those of all others', async (t) => {
  const conversations = ['d:1:2', 'd:1:1', 'd:1:12', 'd:2:12', 'g:1', 'g:12', 'lobby'];
  const everywhere = conversations.flatMap(scopesOf);
  for (const trimmed of conversations) {
    const index = openIndex(temporaryPath(t));
    const documents = [1, 2, 3].flatMap((sequence) =>
      conversations.map((id, at) => ({
        ...document(10 * sequence + at, 'word', scopesOf(id), id),
        sequence,
      })),
    );
    const found = () =>
      index
        .find(question('word', everywhere, { limit: 100 }))
        .map(({ id }) => id)
        .reverse();
    const keptFrom = (first: number) =>
      documents
        .filter(({ conversation, sequence }) => conversation !== trimmed || sequence >= first)
        .map(({ id }) => id);
    index.write({ ...none, documents });
    index.write({ ...none, progressById: [[trimmed, { first: 3, sequence: 3, revision: 0 }]] });
    t.strictSame(found(), keptFrom(3), `${trimmed} is trimmed`);
    index.write({ ...none, gone: [trimmed] });
    t.strictSame(found(), keptFrom(4), `${trimmed} is gone`);
    // A message that was left behind would now belong to the next conversation.
    index.write({ ...none, documents: [document(99, 'word', ['g99'], 'g:99')] });
    t.strictSame(found(), keptFrom(4));
    index.close();
  }
});

t.test('index: a failed transaction stores nothing', async (t) => {
  const index = openIndex(temporaryPath(t));
  const broken = { ...document(2, 'word', ['g1']), sequence: null as unknown as number };
  t.throws(() =>
    index.write({
      ...none,
      documents: [document(1, 'word', ['g1']), broken],
      progressById: [['g:1', { first: 1, sequence: 2, revision: 0 }]],
    }),
  );
  t.same(index.readProgress(), []);
  t.same(index.find(question('word', ['g1'])), []);
  index.write({
    ...none,
    documents: [document(1, 'word', ['g1'])],
    progressById: [['g:1', { first: 1, sequence: 1, revision: 0 }]],
  });
  t.same(
    index.readProgress(),
    [['g:1', { first: 1, sequence: 1, revision: 0 }]],
    'the next transaction succeeds',
  );
  index.close();
});

t.test('index: replaces a file of another version by an empty index', async (t) => {
  const path = temporaryPath(t);
  const opened = openIndex(path);
  opened.write({ ...none, progressById: [['g:1', { first: 1, sequence: 6, revision: 0 }]] });
  opened.close();
  const database = new SqliteFile(path);
  const version = Number(database.get('pragma user_version')?.user_version);
  database.exec(`pragma user_version = ${version - 1}`);
  database.close();
  const reopened = openIndex(path);
  t.same(reopened.readProgress(), []);
  reopened.close();
});

t.test('index: replaces a damaged file by an empty index', async (t) => {
  const path = temporaryPath(t);
  const documents = Array.from({ length: 500 }, (_, at) => document(at + 1, `word ${at}`, ['g1']));
  const fill = (): void => {
    const index = openIndex(path);
    index.write({ ...none, documents, progressById: [['g:1', { first: 1, sequence: 500, revision: 0 }]] });
    index.close();
  };
  fill();
  writeFileSync(path, 'this is no index at all '.repeat(1_000));
  const opened = openIndex(path);
  t.same(opened.readProgress(), []);
  opened.close();
  fill();
  const content = readFileSync(path);
  content.fill(0xa5, 4_096 * 2);
  writeFileSync(path, content);
  const damaged = new IndexFile(path);
  t.throws(() => {
    damaged.readProgress();
    damaged.find(question('word', ['g1']));
    damaged.write({ ...none, documents });
  });
  t.same(damaged.readProgress(), [], 'the next request finds an empty index');
  damaged.close();
});

t.test('index: a message that one transaction adds and removes is gone', async (t) => {
  const index = openIndex(temporaryPath(t));
  index.write({ ...none, documents: [document(1, 'word', ['g1'])], removed: [1] });
  t.same(index.find(question('word', ['g1'])), []);
  index.close();
});

t.test('index: a new file refuses writes and searches until its progress is read', async (t) => {
  const path = temporaryPath(t);
  new IndexFile(path).close();
  const index = new IndexFile(path);
  const write = () => index.write({ ...none, documents: [document(1, 'word', ['g1'])] });
  const find = () => index.find(question('word', ['g1']));
  index.readProgress('g:1');
  for (const action of [write, find]) t.throws(action, /is new/, 'also after a restart, or a later page');
  index.readProgress();
  write();
  t.equal(find().length, 1);
  index.close();
});

t.test(
  'index: a period includes its start only, also where times are not in the order of the log',
  async (t) => {
    const index = openIndex(temporaryPath(t));
    const at = (day: number): number => Date.UTC(2026, 0, day);
    const documents = [20, 30, 10, 40, 20].map((day, id) => ({
      ...document(id + 1, `report ${id}`, ['lobby']),
      sentMs: at(day),
    }));
    index.write({ ...none, documents });
    const find = (typed: string, since: number, until: number, before: number | null = null) =>
      index
        .find(question(typed, ['lobby'], { period: { sinceMs: at(since), untilMs: at(until) }, before }))
        .map(({ id }) => id);
    t.same(find('report', 20, 40), [5, 2, 1]);
    t.same(find('report', 20, 40, 5), [2, 1], 'the next page');
    t.same(find('', 10, 20), [3], 'without words');
    t.same(find('report', 41, 50), []);
    t.same(find('report', 40, 20), []);
    index.close();
  },
);

t.test(
  'index: any period finds exactly its messages, in whichever order and batches they came',
  async (t) => {
    const index = openIndex(temporaryPath(t));
    const random = seededRandom(1);
    const anyTime = (): number => Date.UTC(2026, 0, 1, 6 * random.below(40)) - random.below(2);
    const documents = Array.from({ length: 60 }, (_, at) => ({
      ...document(1 + ((37 * at) % 60), 'word', ['lobby']),
      sentMs: anyTime(),
    }));
    for (const from of [0, 20, 40]) index.write({ ...none, documents: documents.slice(from, from + 20) });
    const periods = Array.from({ length: 300 }, () => ({ sinceMs: anyTime(), untilMs: anyTime() }));
    const newestFirst = documents.toSorted((a, b) => b.id - a.id);
    t.same(
      periods.map((period) =>
        index.find(question('word', ['lobby'], { period, limit: 60 })).map(({ id }) => id),
      ),
      periods.map(({ sinceMs, untilMs }) =>
        newestFirst.filter(({ sentMs }) => sentMs >= sinceMs && sentMs < untilMs).map(({ id }) => id),
      ),
    );
    index.close();
  },
);

t.test('index: its file shrinks when messages are removed, also after a restart', async (t) => {
  const path = temporaryPath(t);
  const documents = Array.from({ length: 10_000 }, (_, at) => document(at + 1, `word${at}`, ['g1']));
  const [full = 0, emptied = 0] = [{ documents }, { gone: ['g:1'] }].map((change) => {
    const index = openIndex(path);
    index.write({ ...none, ...change });
    index.close();
    return statSync(path).size;
  });
  t.ok(emptied < full / 2, `${emptied} of ${full} bytes`);
});

t.test('index: a file that another process still has open is kept', async (t) => {
  const path = temporaryPath(t);
  const progressById = [['g:1', { first: 1, sequence: 6, revision: 0 }]] as const;
  const first = openIndex(path);
  first.write({ ...none, progressById });
  t.throws(() => openIndex(path), /is locked/);
  first.close();
  const second = openIndex(path);
  t.same(second.readProgress(), progressById);
  second.close();
});

t.test('index: the SQLite of earlier versions shares the file', async (t) => {
  const path = temporaryPath(t);
  const first = openIndex(path);
  first.write({ ...none, documents: [document(1, 'word', ['g1']), document(2, 'word', ['g1'])] });
  first.close();
  const earlier = new earlierSqlite.Database(path);
  earlier.exec('pragma locking_mode = exclusive; delete from words_0 where rowid = 1');
  earlier.close();
  const second = openIndex(path);
  t.same(
    second.find(question('word', ['g1'])).map(({ id }) => id),
    [2],
  );
  second.close();
});
