import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { SqliteFile } from '../../src/base/sqlite-file.ts';
import { partitionOf } from '../../src/search/partitions.ts';
import type { SearchDocument } from '../../src/search/ports.ts';
import { scopesOf } from '../../src/search/scopes.ts';
import { document, openIndex, question, temporaryPath } from './support/index.ts';

const none = { documents: [], progressById: [], gone: [], removed: [] } as const;
const [, second] = partitionOf(0).ids;

t.test('partitions: cover all ids without overlap, and are few for a long log', async (t) => {
  const tables = new Set<string>();
  const wrong: number[] = [];
  for (let id = 0; id < 1e9;) {
    const { table, ids } = partitionOf(id);
    if (ids[0] !== id || partitionOf(ids[1] - 1).table !== table || tables.has(table)) wrong.push(id);
    tables.add(table);
    id = ids[1];
  }
  t.same(wrong, []);
  t.equal(tables.size, 126);
});

t.test('partitions: any search finds what a scan finds, after edits, deletions and retention', async (t) => {
  const random = seededRandom(1);
  const index = openIndex(temporaryPath(t));
  const conversations = Array.from({ length: 40 }, (_, at) => (at < 30 ? `g:${at}` : `d:1:${at - 29}`));
  const anyOf = <T>(items: readonly T[], first = items.length): T => items[random.below(first)] as T;
  const vocabulary = ['alpha', 'alpine', 'beta', 'gamma', 'delta', 'omega'];
  const anyWord = () => anyOf(vocabulary, 1 + random.below(vocabulary.length));
  const anyText = () => `${anyWord()} ${anyWord()}`;
  // On both sides of three boundaries, with empty partitions between them.
  const ids = [second, 5 * second, 2 ** 32].flatMap((boundary) =>
    Array.from({ length: 800 }, (_, at) => boundary - 400 + at),
  );
  const anyId = () => anyOf(ids);
  const kept = new Map<number, SearchDocument>();
  const put = (documents: readonly SearchDocument[]) => {
    index.write({ ...none, documents });
    for (const one of documents) kept.set(one.id, one);
  };
  const all = ids.map((id) => {
    const conversation = anyOf(conversations);
    return document(id, anyText(), scopesOf(conversation), conversation);
  });
  // As after a lost index: one conversation after the other.
  for (const id of conversations) put(all.filter(({ conversation }) => conversation === id));
  for (let round = 0; round < 20; round++) put([{ ...anyOf(all), text: anyText() }]);
  const removed = [3 * second, ...Array.from({ length: 100 }, anyId)];
  const progressById = [['g:2', { first: 5 * second + 100, sequence: 2 ** 33, revision: 0 }]] as const;
  index.write({ ...none, removed, gone: ['g:1', 'd:1:1'], progressById });
  for (const { id, conversation } of all) {
    const isTrimmed = conversation === 'g:2' && id < 5 * second + 100;
    if (removed.includes(id) || isTrimmed || ['g:1', 'd:1:1'].includes(conversation)) kept.delete(id);
  }

  const newestFirst = [...kept.values()].sort((a, b) => b.id - a.id);
  for (let round = 0; round < 150; round++) {
    // Most scopes have no messages, so that the lookups often run out.
    const scopes = Array.from({ length: 1 + random.below(20) }, () => `g${random.below(90)}`);
    scopes.push(`a${random.below(12)}`);
    const start = anyWord().slice(0, 3 + random.below(3));
    const before = random.below(2) === 0 ? null : anyId();
    const limit = 1 + random.below(300);
    const expected = newestFirst.filter(
      (one) =>
        one.id < (before ?? Infinity) &&
        one.scopes.some((scope) => scopes.includes(scope)) &&
        one.text.split(' ').some((word) => word.startsWith(start)),
    );
    t.strictSame(
      index.find(question(start, scopes, { before, limit })).map(({ id }) => id),
      expected.slice(0, limit).map(({ id }) => id),
      `search ${round}`,
    );
  }
  index.close();
});

t.test('partitions: an older one is merged while newer messages arrive, also after edits', async (t) => {
  const path = temporaryPath(t);
  const index = openIndex(path);
  const random = seededRandom(2);
  const filler = () => Array.from({ length: 40 }, () => random.below(1e9).toString(36)).join(' ');
  const write = (first: number, count: number, word: string) =>
    index.write({
      ...none,
      documents: Array.from({ length: count }, (_, at) =>
        document(first + at, `${word} ${filler()}`, ['g1']),
      ),
    });
  for (let batch = 0; batch < 7; batch++) write(1 + 100 * batch, 100, 'old');
  // Each edit restarts the merge, more often than FTS5 has levels.
  for (let edit = 1; edit <= 80; edit++) {
    write(second + edit, 1, 'new');
    write(edit, 1, 'edited');
  }
  write(second + 100, 1, 'new');
  write(100, 1, 'edited');
  for (let at = 1; at <= 20; at++) write(second + 100 + at, 1, 'new');
  const count = (word: string) => index.find(question(`${word} `, ['g1'], { limit: 1_000 })).length;
  t.same(['old', 'edited', 'new'].map(count), [619, 81, 101]);
  index.close();
  const database = new SqliteFile(path);
  const { table } = partitionOf(0);
  t.same(database.get(`select count(distinct segid) <= 2 as isMerged from ${table}_idx`), { isMerged: 1 });
  database.exec(`insert into ${table}(${table}) values ('integrity-check')`);
  database.close();
});

t.test('partitions: an index that lacks a table is replaced', async (t) => {
  const path = temporaryPath(t);
  const first = openIndex(path);
  const progressById = [['g:1', { first: 1, sequence: 1, revision: 0 }]] as const;
  first.write({ ...none, documents: [document(1, 'word', ['g1'])], progressById });
  first.close();
  const database = new SqliteFile(path);
  database.exec(`drop table ${partitionOf(1).table}`);
  database.close();
  const index = openIndex(path);
  t.throws(() => index.find(question('word', ['g1'])), /no such table/);
  t.same(index.readProgress(), []);
  index.close();
});
