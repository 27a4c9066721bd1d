/** Message search over the native protocol. */
import { writeFileSync } from 'node:fs';
import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { Search } from '../../../src/search/search.ts';
import { makeFile } from '../../files/support/file-cluster.ts';
import { startNodes } from '../../harness/gateway.ts';
import { type Frame, NativeClient, newSession } from '../../harness/native-client.ts';
import { LocalIndex, temporaryPath } from '../../search/support/index.ts';

const searches: Search[] = [];
const indexes: LocalIndex[] = [];
const { nodes, stop } = await startNodes(2, {}, ({ machine: view, store }) => {
  const options = { view, store, clock: systemClock, logger: silentLogger, hasFreeSpace: () => true };
  const index = new LocalIndex(temporaryPath(t));
  const search = new Search(index, options);
  indexes.push(index);
  searches.push(search);
  return { search };
});
t.teardown(async () => {
  await stop();
  for (const search of searches) await search.stop();
});
const [one, two] = nodes;
if (one === undefined || two === undefined) throw new Error('expected two nodes');

const ann = await NativeClient.join(one.httpPort, 'ann');
const bob = await NativeClient.join(two.httpPort, 'bob');
const eve = await NativeClient.join(two.httpPort, 'eve');

interface Found {
  readonly texts: readonly string[];
  readonly complete: boolean;
  readonly next: number | null;
}

async function find(client: NativeClient, request: object): Promise<Found> {
  const frame: Frame = await client.query({ op: 'find', ...request });
  const { messages, complete, next } = Object(frame.value);
  return { texts: messages.map(({ text }: { text: string }) => text), complete, next };
}

t.test('find: returns messages acknowledged on any node, only to users who may read them', async (t) => {
  await ann.change({ op: 'send', to: 'bob', text: 'The budget of spring' });
  await ann.change({ op: 'create-group', group: 'board', password: 'closed' });
  await ann.change({ op: 'send', to: '#board', text: 'The budget of the board' });
  await eve.change({ op: 'send', to: '#lobby', text: 'Who knows the budget?' });
  t.same(await find(bob, { text: 'budget' }), {
    texts: ['Who knows the budget?', 'The budget of spring'],
    complete: true,
    next: null,
  });
  t.same((await find(ann, { text: 'budget' })).texts.length, 3);
  t.same((await find(eve, { text: 'budget' })).texts, ['Who knows the budget?']);
  t.same((await find(ann, { text: 'budget', with: '#board' })).texts, ['The budget of the board']);
  t.same((await find(ann, { text: 'budget', with: 'bob' })).texts, ['The budget of spring']);
  t.same((await find(ann, { text: 'budget', from: 'eve' })).texts, ['Who knows the budget?']);
  t.same((await find(ann, { text: '', from: 'eve' })).texts, ['Who knows the budget?']);
});

t.test('find: answers non-members of a closed group as if the group did not exist', async (t) => {
  for (const group of ['#board', '#nothing']) {
    t.match(await eve.query({ op: 'find', text: 'budget', with: group }), {
      ok: false,
      code: 'UNKNOWN_GROUP',
    });
  }
  await eve.change({ op: 'join-group', group: 'board', password: 'closed' });
  t.equal(
    (await find(eve, { text: 'budget board' })).texts.length,
    1,
    'a member finds messages from before joining',
  );
  await ann.change({ op: 'remove-member', group: 'board', user: 'eve' });
  t.equal((await find(eve, { text: 'budget board' })).texts.length, 0, 'a removed member finds nothing');
});

t.test('find: each page continues where the previous one ended', async (t) => {
  await ann.change({ op: 'create-group', group: 'pages' });
  for (let at = 1; at <= 7; at++) await ann.change({ op: 'send', to: '#pages', text: `leaf ${at}` });
  const texts: string[] = [];
  let before: number | null = null;
  let pages = 0;
  do {
    const page: Found = await find(ann, { text: 'leaf ', limit: 3, ...(before === null ? {} : { before }) });
    texts.push(...page.texts);
    before = page.next;
    pages += 1;
  } while (before !== null && pages < 10);
  t.same(
    texts,
    [7, 6, 5, 4, 3, 2, 1].map((at) => `leaf ${at}`),
  );
  t.equal(pages, 3);
});

t.test('find: a query can be the full text of a message of the maximum length', async (t) => {
  const line = 'rm -rf build && '.repeat(limits.messageBytes / 16);
  await ann.change({ op: 'send', to: 'bob', text: line });
  t.same((await find(bob, { text: line })).texts, [line]);
});

t.test('find: refuses invalid queries with an error code', async (t) => {
  t.match(await ann.query({ op: 'find', text: ' ' }), { ok: false, code: 'BAD_REQUEST' });
  const tooLong = 'x'.repeat(limits.messageBytes + 1);
  t.match(await ann.query({ op: 'find', text: tooLong }), { ok: false, code: 'TOO_LONG' });
  t.match(await ann.query({ op: 'find', text: 'x', from: 'nobody' }), { ok: false, code: 'UNKNOWN_USER' });
  t.match(await ann.query({ op: 'find', text: 'x', with: 'nobody' }), { ok: false, code: 'UNKNOWN_USER' });
});

t.test('find: filters by time and by "has a file", with and without words', async (t) => {
  const login = newSession();
  const dan = await NativeClient.join(one.httpPort, 'dan', login);
  const { encoded, address, chunks } = makeFile(10);
  const headers = {
    authorization: `Bearer ${login.session}.${login.secret}`,
    'content-type': 'application/octet-stream',
  };
  const url = `http://127.0.0.1:${one.httpPort}/api/v1/files/uploads`;
  await fetch(url, { method: 'POST', headers, body: encoded });
  await fetch(`${url}/${address}/chunks/0`, { method: 'PUT', headers, body: chunks[0] ?? '' });
  await dan.change({ op: 'send', to: 'bob', text: 'the plan is a file' });
  const sent = await dan.change({
    op: 'send-file',
    to: 'bob',
    name: 'plan.pdf',
    type: 'application/pdf',
    bytes: 10,
    manifest: address,
  });
  const { sentMs } = Object(sent.value);
  const count = async (request: object, client = bob) =>
    (await find(client, { text: '', ...request })).texts.length;
  t.equal(await count({ with: 'dan' }), 2);
  t.match((await find(bob, { text: 'plan', hasFile: true })).texts, { length: 1, 0: /plan\.pdf/ });
  t.equal(await count({ hasFile: true, since: sentMs, until: sentMs + 1 }), 1);
  t.equal(await count({ hasFile: true, until: sentMs }), 0);
  t.equal(await count({ since: sentMs + 1 }), 0);
  t.equal(await count({ hasFile: true }, eve), 0, 'only what one may read');
});

t.test('find: an index that is replaced while its node runs is filled again', async (t) => {
  const damage = async (): Promise<void> => {
    for (const index of indexes) {
      await index.stop();
      writeFileSync(index.path, 'no index');
    }
  };
  const findAll = async (): Promise<readonly string[]> => {
    // The request that meets the new file may fail.
    await bob.query({ op: 'find', text: 'heirloom' });
    for (;;) {
      const { texts, complete } = await find(bob, { text: 'heirloom' });
      if (complete) return texts;
    }
  };
  await ann.change({ op: 'send', to: 'bob', text: 'heirloom 1' });
  t.same(await findAll(), ['heirloom 1']);
  await damage();
  t.same(await findAll(), ['heirloom 1'], 'if a search meets the new file first');
  await damage();
  await ann.change({ op: 'send', to: 'bob', text: 'heirloom 2' });
  t.same(await findAll(), ['heirloom 2', 'heirloom 1'], 'if a write does');
});
